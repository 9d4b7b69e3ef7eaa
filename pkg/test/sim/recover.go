package sim

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// recoverOn is "quorate recover" on a node, by an operator who names all voters that are off,
// and keeps them off until they are added again with an empty disk.
func (s *sim) recoverOn(n *node) bool {
	if !n.responds() || n.arbiter || s.checks.unsafe {
		return false
	}
	state, up := n.d.m.Inspect(), func(name string) bool { return s.byName[name].up }
	gone := slices.DeleteFunc(state.Voters.Names(), up)
	var err error
	n.d.run(func() {
		if state.Prior != nil && n.d.m.Recover(n.local(), gone, true) != nil { // only a refusal reminds the operator of former voters
			gone = append(gone, slices.DeleteFunc(state.Prior.Names(), func(name string) bool { return up(name) || slices.Contains(gone, name) })...)
		}
		if err = n.d.m.Recover(n.local(), gone, false); err != nil {
			s.tell(n, "the recovery is refused: %v", err)
			return
		}
		// What had reached only the lost nodes is missing now, as documented.
		s.recovered = true
		n.out, n.gone = false, false // its own removal may be part of that
		s.checks.history, s.checks.by = nil, nil
		clear(s.checks.acked)
		s.checks.excuse("", 0)
		for _, name := range gone {
			x := s.byName[name]
			x.out, x.gone = true, true
			s.dismiss(x, 0)
		}
	})
	return err == nil
}

// dismiss confirms that a node which was declared gone is off, and deletes it from the configuration.
func (s *sim) dismiss(x *node, tries int) {
	s.at(int64(s.timing.Beat), func() {
		switch n := s.anyDaemon(); {
		case !x.out || tries > 1000:
		case n != nil && s.confirm(x):
			s.operator(n, cib.Op{Verb: cib.VerbDelete, Scope: "nodes", Client: "operator", XML: cib.New("node", "id", x.idInCIB())})
		default:
			s.dismiss(x, tries+1)
		}
	})
}
