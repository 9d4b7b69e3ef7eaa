package sim

import (
	"fmt"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/simulate"
)

// wish is what the configuration wants, by the last state of the cluster that was asked for.
type wish struct {
	state  string
	starts map[string]bool
}

// nowhere reports whether the configuration wants a resource that is inactive to stay so,
// although all nodes of today are there and nothing has failed: it is disabled, a fence device is
// missing, or the others leave no node for it.
func (s *sim) nowhere(resource string) bool {
	var up []string
	var ops []simulate.OpSpec
	for _, n := range s.nodes {
		if n.out || n.arbiter {
			continue
		}
		up = append(up, n.name)
		for _, i := range n.instances() {
			name := i.name
			if i.rsc.cloned && name == i.rsc.name { // a copy has a number, whichever
				name = fmt.Sprintf("%s:%d", name, n.id)
			}
			if i.active {
				ops = append(ops, simulate.OpSpec{Resource: name, Task: "start", Node: n.name})
			} else { // a probe has found that
				ops = append(ops, simulate.OpSpec{Resource: name, Task: "monitor", Node: n.name, RC: lrmcore.NotRunning})
			}
			if i.promoted {
				ops = append(ops, simulate.OpSpec{Resource: name, Task: "promote", Node: n.name})
			}
		}
	}
	if state := fmt.Sprint(up, ops); s.wish.starts == nil || s.wish.state != state {
		s.wish = wish{state, s.wanted(up, ops)}
	}
	return !s.wish.starts[resource]
}

// wanted are the primitives that the policy engine would start where operations have led to
// what is true, whatever the cluster knows of it. Where it cannot tell, all would be.
func (s *sim) wanted(up []string, ops []simulate.OpSpec) map[string]bool {
	out := map[string]bool{}
	root, _, err := simulate.Inject(s.sc.CIB, simulate.Events{Quorum: "true", NodeUp: up, Ops: ops, Now: epoch})
	var res *pengine.Result
	if err == nil {
		res, err = pengine.Schedule(root, epoch, pengine.Options{LocalOnly: true})
	}
	if err != nil {
		for _, name := range s.order {
			out[name] = true
		}
		return out
	}
	for _, a := range res.Graph.Actions {
		if a.Operation == "start" && a.Primitive != nil {
			out[base(a.Primitive.ID)] = true
		}
	}
	return out
}
