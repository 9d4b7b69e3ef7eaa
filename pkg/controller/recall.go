package controller

import "github.com/quorate/quorate/pkg/fencing"

// recallClient is the client in whose name devices are switched on again.
const recallClient = "rejoin"

// recall ends the fencing of a lost node that has rejoined after some devices of a level have
// switched it off, and has those switch it on again. It reports whether it did. A node that a
// device has cut off from its storage is not spared: its writes may have failed.
func (m *Machine) recall(s *strike) bool {
	if len(s.acted) == 0 || !s.lost || s.wanted || s.client != fencingClient || !m.view.Has(s.target) || m.dc == nil {
		return false
	}
	var undo []fencing.Order
	for _, id := range s.acted {
		d := s.devices.Device(id)
		if d == nil || d.Unfences {
			return false
		}
		undo = append(undo, s.devices.Order(d, s.target, "on"))
	}
	m.info("stonith-ng", "%s is a member again: it is not fenced, and %v switch it on again", s.target, s.acted)
	return m.strike(&strike{target: s.target, action: "on", client: recallClient, origin: m.cfg.Self}, [][]fencing.Order{undo}, 0)
}

// awaitsReturn reports whether the fencing of a lost node is put off because it may be about to rejoin.
// The bound keeps a flapping member from preventing it.
func (m *Machine) awaitsReturn(s *strike) bool {
	return s.lost && !s.firm && s.action != "on" && m.cfg.Membership != nil && m.now.Before(s.begin.Add(2*m.cfg.Deadtime)) && m.cfg.Membership.MayRejoin(s.target)
}
