package edit

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit/hazard"
	"github.com/quorate/quorate/pkg/health"
)

// Foresee is for the daemon. It works out from the whole documents what a preview cannot work out from the
// part that an account may read, and adds it to a report without the names that this part, seen, lacks.
// status is called only if something would start or be promoted.
func Foresee(r *hazard.Report, before, after, seen *cib.Element, status func() (*health.Report, error)) error {
	if asksForValues(before, after) {
		r.Unchecked = append(r.Unchecked, "what a new rule would stop is only worked out for an account that may read everything")
		return nil
	}
	res, err := pengine.Schedule(after, time.Now(), pengine.Options{LocalOnly: true})
	if err != nil {
		return err
	}
	readable := map[string]bool{}
	for _, e := range Resources(seen) {
		readable[e.ID()] = true
	}
	hidden := func(id string) bool { return !readable[id] }
	for _, o := range outages(before, after, res) {
		if o.Nodes, o.Parents = nil, slices.DeleteFunc(o.Parents, hidden); hidden(o.Resource) {
			o.Resource, o.Parents = "", nil
		}
		// Their number would tell how many are hidden.
		if !slices.ContainsFunc(r.Outages, func(x hazard.Outage) bool {
			return x.Resource == o.Resource && x.Demoted == o.Demoted && x.Meant == o.Meant && x.Helper == o.Helper
		}) {
			r.Outages = append(r.Outages, o)
		}
	}
	planned, err := (&Proposal{Change: &Change{Live: before, Want: after}, Plan: &plan.Plan{Result: res}}).ownArrivals()
	if err != nil || len(planned) == 0 {
		return err
	}
	report, err := status()
	if err != nil {
		return err
	}
	for _, m := range misfits(planned, report) {
		if _, err := findNode(seen, m.Node); err != nil || hidden(m.Resource) {
			m.Node = ""
		}
		if m.Why = ""; hidden(m.Resource) {
			m.Resource = ""
		}
		if !slices.Contains(r.Misfits, m) {
			r.Misfits = append(r.Misfits, m)
		}
	}
	return nil
}

// asksForValues reports whether a change has a new rule that tests an attribute or a parameter.
// Its outcome would let an account try out guesses of a hidden value without leaving a trace.
func asksForValues(before, after *cib.Element) bool {
	tests := func(root *cib.Element) (found []*cib.Element) {
		root.First("configuration").Walk(func(e *cib.Element) bool {
			if e.Name == "expression" && (e.Get("attribute") != "#uname" || e.Get("value-source") != "") {
				found = append(found, e)
			}
			return true
		})
		return found
	}
	old := tests(before)
	return slices.ContainsFunc(tests(after), func(e *cib.Element) bool {
		return !slices.ContainsFunc(old, func(o *cib.Element) bool { return cib.Equal(o, e) })
	})
}
