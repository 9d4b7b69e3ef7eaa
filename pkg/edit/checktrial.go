package edit

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
)

// redefinedChecks returns the checks of Want whose name Live uses for another test.
func (c *Change) redefinedChecks() []*cib.Element {
	return slices.DeleteFunc(trackers(c.Want), func(t *cib.Element) bool {
		old, err := Find(c.Live, t.ID())
		return err != nil || checkText(t) == "" || checkText(t) == checkText(old)
	})
}

// Untried tells where a plan takes the results of one test for those of another.
func (c *Change) Untried() (notes []string) {
	for _, t := range c.redefinedChecks() {
		notes = append(notes, fmt.Sprintf("%s becomes another test, which has not been tried: what needs it leaves the nodes where it fails", t.ID()))
	}
	return notes
}

// Trial is the change that runs the checks of another configuration beside the present ones, so
// that their results are known before a resource depends on them.
type Trial struct {
	Change
	// standIns has, for each check whose name is in use, the attribute under which it runs meanwhile.
	standIns map[string]string
}

// NewTrial adds to root the clones of Track that only want has, as they are, and stand-ins.
func NewTrial(root, want *cib.Element) (*Trial, error) {
	c := &Trial{Change{Title: "Start the checks of that configuration", Live: root, Want: root}, map[string]string{}}
	isNew := func(e *cib.Element) bool { _, err := Find(root, e.ID()); return err != nil }
	for _, clone := range want.Path("configuration", "resources").All("clone") {
		if p := clone.First("primitive"); p == nil || p.Get("type") != "Track" || !isNew(clone) || !isNew(p) {
			continue
		}
		all := c.Want.Path("configuration", "resources")
		c.replace(all, all.WithChild(clone))
		c.Subject = clone.ID()
		for _, x := range want.Path("configuration", "constraints").All("rsc_location") { // an opt-in cluster needs them
			if x.Get("rsc") == clone.ID() {
				if err := c.appendTo("constraints", x); err != nil {
					return nil, err
				}
			}
		}
	}
	for _, t := range (&Change{Live: root, Want: want}).redefinedChecks() {
		check, err := checkOf(t)
		if err == nil {
			c.Subject, err = c.trackerFor(check, checkText(t))
		}
		if err != nil {
			return nil, err
		}
		c.standIns[attributeOf(t)] = c.Subject
	}
	return c, nil
}

// Needed reports whether there is anything to try.
func (t *Trial) Needed() bool { return t.Want != t.Live || len(t.standIns) > 0 }

// Results gives the checks of a later change the results of their stand-ins, for a preview.
func (t *Trial) Results(c *Change) {
	c.assume(slices.Sorted(maps.Keys(t.standIns)), func(state *cib.Element, name string) string {
		return Value(state.First("transient_attributes"), "instance_attributes", t.standIns[name])
	})
}

// Abandon returns the change of root that removes what the trial has added.
func (t *Trial) Abandon(root *cib.Element) (*Change, error) {
	undo := &Change{Title: "Remove those checks again", Live: root, Want: root}
	for _, added := range trackers(t.Want) {
		if _, err := Find(t.Live, added.ID()); err == nil || attributesRead(root)[attributeOf(added)] {
			continue
		}
		if e, err := Find(undo.Want, added.ID()); err == nil {
			undo.delete(e)
		}
	}
	return undo, nil
}
