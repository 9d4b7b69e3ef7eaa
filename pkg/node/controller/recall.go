package controller

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// recallClient is the client in whose name devices are switched on again.
const recallClient = "rejoin"

// recall ends the fencing of a lost node that has rejoined after some devices of a level have
// switched it off. It reports whether it did.
func (m *Machine) recall(s *strike) bool { return s.lost && m.switchOnAgain(s) }

// switchOnAgain undoes a fencing of a member that is not wanted any more, and reports whether it does. A node that a
// device has cut off from its storage is not spared: its writes may have failed.
func (m *Machine) switchOnAgain(s *strike) bool {
	if len(s.undo) == 0 || s.wanted || s.client != fencingClient || !m.view.Has(s.target) || m.dc == nil {
		return false
	}
	var ids []string
	for _, o := range s.undo {
		if o.Unfences {
			return false
		}
		ids = append(ids, o.Device)
	}
	m.info("stonith-ng", "%s is a member and is not fenced after all, and %v switch it on again", s.target, ids)
	return m.strike(&strike{target: s.target, action: "on", client: recallClient, origin: m.cfg.Self}, [][]fencing.Order{s.undo}, 0)
}

// noteSwitchedOff remembers how to undo an order that has succeeded, because its device may be edited later.
func (s *strike) noteSwitchedOff(o *fencing.Order) {
	if o.Action == "on" || slices.ContainsFunc(s.undo, func(u fencing.Order) bool { return sameOutlet(&u, o) }) {
		return
	}
	undo := *o
	if undo.Action = "on"; s.client == fencingClient { // a request brings its own devices
		undo = s.devices.Order(s.devices.Device(o.Device), s.target, "on")
	}
	s.undo = append(s.undo, undo)
}

// endReboot has the last order of a reboot also switch on what a failed or edited level has switched off.
func (s *strike) endReboot(o *fencing.Order) {
	if !o.Final || s.action != "reboot" {
		return
	}
	for _, on := range s.undo {
		if on.EndsReboot = true; !on.Unfences && !slices.ContainsFunc(o.Then, func(t fencing.Order) bool { return sameOutlet(&t, &on) }) {
			o.Then = append(slices.Clone(o.Then), on)
		}
	}
}

// awaitsReturn reports whether the fencing of a lost node is put off because it may be about to rejoin.
// The bound keeps a flapping member from preventing it.
func (m *Machine) awaitsReturn(s *strike) bool {
	return s.lost && !s.firm && s.action != "on" && m.cfg.Membership != nil && m.now.Before(s.begin.Add(2*m.cfg.Deadtime)) && m.cfg.Membership.MayRejoin(s.target)
}

// A call that switches one power supply on must have ended before the supplies are switched off again,
// or they may never be off together. A DC waits for its own calls. Those of its predecessor are
// known to their member, which is therefore asked first, and puts the order off.

// mayBeSwitchingOn returns the members that were switching a target on when they joined this DC.
func (m *Machine) mayBeSwitchingOn(s *strike) (members []string) {
	for _, step := range s.plan {
		for _, on := range step {
			if on.Action = "on"; s.action != "on" && m.dc.striking[on.Name()] != "" {
				members = append(members, m.dc.striking[on.Name()])
			}
		}
	}
	return members
}

// putsOff reports whether an order has to wait for a call of this member that switches its target on.
func (m *Machine) putsOff(o *fencing.Order) bool {
	return o.Action == "off" && slices.ContainsFunc(m.striking(), func(name string) bool {
		other := m.duties[name].order
		return other.Target == o.Target && other.Action == "on"
	})
}

// orderLater repeats an order that its member has put off.
func (m *Machine) orderLater(key string) {
	for _, s := range m.strikes {
		if s.key == key && key != "" {
			s.key, s.queued, s.begin = "", true, m.now.Add(time.Second)
		}
	}
}
