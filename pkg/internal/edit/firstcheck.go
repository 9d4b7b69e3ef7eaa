package edit

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/internal/health"
	"github.com/quorate/quorate/pkg/internal/lvs"
)

// NewChecks returns the Track primitives that a change adds for checks. Until they have run,
// their rules ban a resource everywhere; [Change.StartChecks] is the step that avoids this.
func (c *Change) NewChecks() (added []*cib.Element) {
	for _, t := range trackers(c.Want) {
		if _, err := Find(c.Live, t.ID()); err != nil && checkText(t) != "" {
			added = append(added, t)
		}
	}
	return added
}

// StartChecks returns the change of root that adds only the new checks, without their rules.
func (c *Change) StartChecks(root *cib.Element) (*Change, error) {
	first := &Change{Live: root, Want: root}
	var names []string
	for _, t := range c.NewChecks() {
		check, err := lvs.ParseLocalCheck(checkText(t))
		if err != nil {
			return nil, err
		}
		if first.Subject, err = first.trackerFor(check, checkText(t)); err != nil {
			return nil, err
		}
		names = append(names, first.Subject)
	}
	first.Title = "Start " + strings.Join(names, " and ")
	return first, nil
}

// AbandonChecks returns the change of root that removes those of the new checks that nothing needs.
func (c *Change) AbandonChecks(root *cib.Element) (*Change, error) {
	undo := &Change{Title: "Remove the new checks again", Live: root, Want: root}
	for _, added := range c.NewChecks() {
		for _, t := range trackers(undo.Want) {
			if checkText(t) == checkText(added) && !isRead(root, attributeOf(t)) {
				undo.delete(t)
			}
		}
	}
	return undo, nil
}

// AssumeChecksPass makes the status say that the new checks pass on every node, for a preview.
func (c *Change) AssumeChecksPass() {
	var passes []Pair
	for _, t := range c.NewChecks() {
		passes = append(passes, Pair{attributeOf(t), "ok"})
	}
	status := c.Live.First("status")
	if len(passes) == 0 || status == nil {
		return
	}
	for _, state := range status.All("node_state") {
		set := cib.New("instance_attributes", "id", "assumed-"+state.ID())
		for _, p := range passes {
			set = set.WithChild(cib.New("nvpair", "id", set.ID()+"-"+p.Name, "name", p.Name, "value", p.Value))
		}
		if old := state.First("transient_attributes"); old != nil {
			status = status.WithReplaced(state, state.WithReplaced(old, old.WithChild(set)))
		} else {
			status = status.WithReplaced(state, state.WithChild(cib.New("transient_attributes", "id", state.ID()).WithChild(set)))
		}
	}
	c.Live, c.Want = c.Live.WithReplaced(c.Live.First("status"), status), c.Want.WithReplaced(c.Want.First("status"), status)
	c.Notes = append(c.Notes, "The new checks would run first. This preview assumes that they pass on every node.")
}

// unchecked objects to new rules that ban a resource from its node only because the check has
// not run there, as on a node in maintenance.
func (c *Change) unchecked(res *pengine.Result) (objections []string) {
	for _, x := range constraints(c.Want) {
		name := needed(x)
		if name == "" {
			continue
		}
		if _, err := pick(constraints(c.Live), "constraint", "id", x.ID()); err == nil {
			continue
		}
		for _, instances := range health.Primitives(res) {
			r := health.Describe(instances)
			for _, node := range r.Nodes {
				if r.Within(x.Get("rsc")) && res.FindNode(node).Attrs()[name] == "" {
					objections = append(objections, fmt.Sprintf("%s has no result on %s yet, so %s would have to leave it; checks do not start during maintenance", name, node, r.ID))
				}
			}
		}
	}
	return objections
}

// MissingChecks returns the change of root that adds, as they are, the clones of checks that
// only want has. A configuration that replaces this one then finds their results.
func MissingChecks(root, want *cib.Element) *Change {
	c := &Change{Title: "Start the checks of that configuration", Live: root, Want: root}
	for _, clone := range want.Path("configuration", "resources").All("clone") {
		isNew := func(e *cib.Element) bool { _, err := Find(root, e.ID()); return err != nil }
		if p := clone.First("primitive"); p != nil && p.Get("type") == "Track" && isNew(clone) && isNew(p) {
			all := c.Want.Path("configuration", "resources")
			c.replace(all, all.WithChild(clone))
			c.Subject = clone.ID()
		}
	}
	return c
}
