package loss

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// place is where the instances of a configured primitive are once a plan has been carried out.
type place struct {
	active, promoted []string
	// stopped tells that the plan stops an instance.
	stopped bool
}

// placesOf reads the graph, not the scores: a resource can be assigned to a node and still
// not start there, for want of something that it is ordered after.
func placesOf(res *pengine.Result) map[string]place {
	type spot struct{ id, node string }
	active, promoted, out := map[spot]int{}, map[spot]int{}, map[string]place{}
	for r := range primitives(res.Top()) {
		for _, n := range r.Running() {
			if s := (spot{r.XMLID(), n.Name()}); n.Online() && !n.Unclean() {
				if active[s]++; r.Promoted() {
					promoted[s]++
				}
			}
		}
	}
	started := map[spot]bool{}
	raised := map[spot]bool{}
	for _, a := range res.Graph.Actions {
		if a.Kind != pengine.RscOp || a.Primitive == nil {
			continue
		}
		switch s := (spot{cib.BaseID(a.Primitive.ID), a.Node}); a.Operation {
		case "start", "migrate_from":
			started[s] = true
		case "promote":
			raised[s] = true
		case "demote":
			promoted[s]--
		case "stop":
			active[s]--
			out[s.id] = place{stopped: true}
		}
	}
	for s := range started {
		active[s] = 1
	}
	for s := range raised {
		promoted[s] = 1
	}
	for s, count := range active {
		if p := out[s.id]; count > 0 {
			if p.active = append(p.active, s.node); promoted[s] > 0 {
				p.promoted = append(p.promoted, s.node)
			}
			out[s.id] = p
		}
	}
	for _, p := range out {
		slices.Sort(p.active)
		slices.Sort(p.promoted)
	}
	return out
}

// primitives yields the primitives and their instances within resources.
func primitives(list []pengine.Resource) func(yield func(pengine.Resource) bool) {
	return func(yield func(pengine.Resource) bool) {
		for _, r := range list {
			if r.Kind() == pengine.Primitive && !yield(r) {
				return
			}
			for x := range primitives(r.Children()) {
				if !yield(x) {
					return
				}
			}
		}
	}
}

// number is 0 for what is no number.
func number(s string) int64 {
	n, _ := strconv.ParseInt(s, 10, 64)
	return n
}
