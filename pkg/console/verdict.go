package console

import (
	"slices"

	"github.com/quorate/quorate/pkg/health"
)

// addHealth adds to the nodes and resources what the health model knows beyond the document.
func (p *Picture) addHealth(partial bool) {
	for i := range p.Nodes {
		n := &p.Nodes[i]
		switch j := slices.IndexFunc(p.health.Nodes, func(x health.Node) bool { return x.Name == n.Name }); {
		case j < 0 && partial:
			n.State, n.Tone = "unknown", Idle
		case j >= 0 && p.health.Nodes[j].State == health.Offline && n.Tone != Bad:
			n.State, n.Tone = "offline", Bad
		case j >= 0 && p.health.Nodes[j].Late:
			n.State, n.Tone = "not answering", Bad
			for k := range n.Runs {
				n.Runs[k].Tone = Bad
			}
		}
	}
	judged := map[string]health.Resource{}
	for _, r := range p.health.Resources {
		for _, id := range append([]string{r.ID}, r.Parents...) {
			if first, known := judged[id]; !known || r.Failover.Fails() && !first.Failover.Fails() {
				judged[id] = r
			}
		}
	}
	var add func(list []Resource, around string)
	add = func(list []Resource, around string) {
		for i := range list {
			r, x := &list[i], judged[list[i].Config]
			if r.Kind == "primitive" {
				r.Address = x.Address
			}
			switch idle := len(r.Owners) == 0 && len(r.Notes) == 0; {
			case r.Kind == "primitive" && r.Tone == Good && len(r.Owners) == 1 && slices.Contains(x.Unreleased, r.Owners[0].Node):
				r.State, r.Tone = "its node does not answer: whether it runs is not known", Bad
			case idle && partial && x.State == health.Unknown:
				r.State, r.Tone = "unknown", Idle
			case idle && x.State == health.Pending:
				r.State, r.Tone = "waiting to start", Busy
			}
			failover := x.Failover.Summary()
			if failover != around {
				r.Failover, r.NoFailover = failover, x.Failover.Fails()
			}
			add(r.Members, failover)
			if r.Tone == Good && slices.ContainsFunc(r.Members, func(m Resource) bool { return m.Tone == Bad }) {
				r.State, r.Tone = "in trouble", Bad
			}
			if r.Tone == Bad && r.Kind == "group" && len(r.Owners) > 0 && !slices.ContainsFunc(r.Members, func(m Resource) bool { return m.Tone == Bad }) {
				r.State, r.Tone = "starting", Busy
				if partial {
					r.State, r.Tone = "unknown", Idle
				}
			}
		}
	}
	add(p.Resources, "")
}
