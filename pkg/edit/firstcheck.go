package edit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/health"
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
		check, err := checkOf(t)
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
			if checkText(t) == checkText(added) && isFollowed(t) == isFollowed(added) && !attributesRead(root)[attributeOf(t)] {
				undo.delete(t)
			}
		}
	}
	return undo, nil
}

// AssumeChecksPass makes the status say that the new checks pass on every node, for a preview.
func (c *Change) AssumeChecksPass() {
	var names []string
	for _, t := range slices.Concat(c.NewChecks(), c.redefinedChecks()) {
		names = append(names, attributeOf(t))
	}
	if len(names) > 0 && c.Live.First("status") != nil {
		c.assume(names, func(*cib.Element, string) string { return "ok" })
		c.Notes = append(c.Notes, "The new checks would run first. This preview assumes that they pass on every node.")
	}
}

// assume replaces transient attributes in the status of both documents. value gets each <node_state>.
func (c *Change) assume(names []string, value func(state *cib.Element, name string) string) {
	status := c.Live.First("status")
	for _, state := range status.All("node_state") {
		set := cib.New("instance_attributes", "id", "assumed-"+state.ID())
		for _, name := range names {
			set = set.WithChild(cib.New("nvpair", "id", set.ID()+"-"+name, "name", name, "value", value(state, name)))
		}
		old := state.First("transient_attributes")
		if old == nil {
			status = status.WithReplaced(state, state.WithChild(cib.New("transient_attributes", "id", state.ID()).WithChild(set)))
			continue
		}
		sets := []*cib.Element{set}
		for _, s := range old.Children {
			sets = append(sets, s.WithChildren(slices.DeleteFunc(slices.Clone(s.Children), func(p *cib.Element) bool { return slices.Contains(names, p.Get("name")) })...))
		}
		status = status.WithReplaced(state, state.WithReplaced(old, old.WithChildren(sets...)))
	}
	c.Live, c.Want = c.Live.WithReplaced(c.Live.First("status"), status), c.Want.WithReplaced(c.Want.First("status"), status)
}

// unchecked objects to new rules that ban a resource from its node only because the check has
// not run there, as on a node in maintenance.
func (c *Change) unchecked(res *pengine.Result) (objections []string) {
	for _, x := range constraints(c.Want) {
		name := plan.Needed(x)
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

// failingCheck returns a clause with the error of a check that a resource needs and that fails where it runs, or "".
func (c *Change) failingCheck(res *pengine.Result, r health.Resource) string {
	for _, x := range constraints(c.Want) {
		for _, node := range r.Nodes {
			if check, ok := res.FindNode(node).Check(plan.Needed(x)); ok && check.Value == "failed" && r.Within(x.Get("rsc")) {
				return ", because " + mask.Masker{}.Text(check.Sentence(" on "+node))
			}
		}
	}
	return ""
}
