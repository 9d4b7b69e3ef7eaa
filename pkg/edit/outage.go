package edit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit/hazard"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
)

// hiddenResource stands for the name of a resource that roles hide.
const hiddenResource = "a resource that this account may not read"

// objectToOutages objects to what a change takes down without being asked to. A change that stops
// something on purpose also stops what needs that, unless it is Guarded.
func (c *Change) objectToOutages(res *pengine.Result, list []hazard.Outage) {
	if !c.Guarded && (c.Stops != "" || slices.ContainsFunc(list, func(o hazard.Outage) bool { return o.Meant && !o.Helper })) {
		return
	}
	for _, o := range list {
		r := health.Resource{ID: o.Resource, Parents: o.Parents, Nodes: o.Nodes}
		text := cmp.Or(r.ID, hiddenResource) + " would be stopped " + c.outageEnd() + c.failingCheck(res, r)
		switch {
		case o.Demoted && c.vacated == "", o.Helper && !c.Guarded, o.Meant && r.ID == "", c.Guarded && r.ID != "" && c.asksToStop(r):
			continue
		case o.Demoted:
			text = cmp.Or(r.ID, hiddenResource) + " would be demoted and not promoted anywhere: no other node can take over"
		case c.vacated != "":
			text = cmp.Or(c.strandedFollower(r), text+": no other node can take over")
		}
		if !slices.Contains(c.Objections, text) {
			c.Objections = append(c.Objections, text)
		}
	}
}

// asksToStop reports whether a Guarded change may stop a resource.
func (c *Change) asksToStop(r health.Resource) bool {
	_, gone := Find(c.Want, r.ID)
	subject, _ := Find(c.Want, c.Subject) // nil is not disabled
	return gone != nil && isGenerated(c.Live, r.ID) || c.meantToStop(r.ID) || r.Within(c.Subject) && Disabled(subject)
}

// StrandedFollowers tells of the resources that follow a check to the node that the change vacates. Only their service can move them.
func (c *Change) StrandedFollowers(res *pengine.Result) (texts []string) {
	for _, r := range casualties(res) {
		if text := c.strandedFollower(r); text != "" && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

func (c *Change) strandedFollower(r health.Resource) string {
	for _, f := range plan.Follows(c.Want) {
		if r.Within(f.Resource) && slices.Contains(r.Nodes, c.vacated) {
			return fmt.Sprintf("%s follows its check to %s, and would run nowhere until the service has switched over to another node", f.Resource, c.vacated)
		}
	}
	return ""
}

// outageEnd says how long other resources stay stopped. The stop before a removal is only its first step.
func (c *Change) outageEnd() string {
	if c.goal != nil {
		return "until " + c.Subject + " is removed"
	}
	return "and not started anywhere"
}

// outages returns what the plan for want takes down, without what the cluster takes down in any case.
func outages(live, want *cib.Element, res *pengine.Result) []hazard.Outage {
	list := plannedOutages(res)
	if len(list) == 0 {
		return nil
	}
	if anyway, err := pengine.Schedule(live, res.Now, pengine.Options{LocalOnly: true}); err == nil {
		due := plannedOutages(anyway)
		list = slices.DeleteFunc(list, func(o hazard.Outage) bool {
			return slices.ContainsFunc(due, func(d hazard.Outage) bool { return d.Resource == o.Resource && (!d.Demoted || o.Demoted) })
		})
	}
	all, _ := cib.ParseBool(Value(want.Path("configuration", "crm_config"), "cluster_property_set", "stop-all-resources")) // unset is false
	for i, o := range list {
		list[i].Meant = o.Meant || all
		list[i].Helper = o.Helper || o.Resource == lvs.DirectorID || isGenerated(live, o.Resource)
	}
	return list
}

// plannedOutages returns the running resources that a transition leaves running, or promoted, nowhere.
func plannedOutages(res *pengine.Result) (out []hazard.Outage) {
	active, promoted := map[string]int{}, map[string]int{}
	for _, a := range res.Graph.Actions {
		switch id := primitiveOf(a); a.Operation {
		case "start", "migrate_from":
			active[id]++
		case "stop":
			active[id]--
		case "promote":
			promoted[id]++
		case "demote":
			promoted[id]--
		}
	}
	for _, instances := range health.Primitives(res) {
		r, first := health.Describe(instances), instances[0]
		stopped, demoted := len(r.Nodes)+active[r.ID] <= 0, len(r.Promoted) > 0 && len(r.Promoted)+promoted[r.ID] <= 0
		if r.State == health.Running && (stopped || demoted) {
			meant := first.Orphan() || strings.EqualFold(first.Meta()["target-role"], "Stopped") || !stopped && first.Disabled()
			out = append(out, hazard.Outage{Resource: r.ID, Parents: r.Parents, Nodes: r.Nodes, Demoted: !stopped, Meant: meant, Helper: first.Class() == "stonith"})
		}
	}
	return out
}

// casualties returns the running resources that a transition leaves running nowhere.
func casualties(res *pengine.Result) (out []health.Resource) {
	for _, o := range plannedOutages(res) {
		if !o.Demoted {
			out = append(out, health.Resource{ID: o.Resource, Parents: o.Parents, Nodes: o.Nodes})
		}
	}
	return out
}
