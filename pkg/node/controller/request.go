package controller

import (
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/fencing"
)

// Mark is what a request to fence a node begins with, by which a later DC tells whether it
// has been met: the index that the next event of the history gets, and the life of the node.
type Mark struct {
	Event, Life uint64
	// Machine is that of [ccm.View].Machines, or 0.
	Machine uint32 `json:",omitempty"`
}

// Mark returns the present mark for requests about a node.
func (m *Machine) Mark(node string) Mark {
	return Mark{Event: m.fences.Next(), Life: m.lives[node], Machine: m.machines[node]}
}

// outlivesLife reports whether a strike is kept when its target has a new daemon: a requested reboot if
// the machine seems not to have booted, and the cluster's own until [Machine.recall] has undone it.
func (m *Machine) outlivesLife(s *strike, machine uint32) bool {
	if s.client == fencingClient {
		return s.lost && len(s.undo) > 0 && s.done.IsZero()
	}
	return s.action == "reboot" && m.sameBoot(s.target, machine) && s.done.IsZero()
}

// noteLife takes the life of a member, and the boot of its machine. A strike that is kept is
// no evidence any more: a container can have the same identity after a reboot.
func (m *Machine) noteLife(x ccm.Member, machine uint32) {
	old := m.lives[x.Name]
	if s := m.strikes[x.Name]; s != nil && s.life == old && old != x.Incarnation && m.outlivesLife(s, machine) {
		s.life, s.unproven = x.Incarnation, true
		for _, step := range s.steps {
			for i := range step {
				step[i].Final = false
			}
		}
	}
	for _, name := range m.striking() { // the agent's next try would hit the new life
		if d := m.duties[name]; d.order.Target == x.Name && d.order.Action != "on" && d.life == old && old != x.Incarnation &&
			(d.order.Client == fencingClient || !m.sameBoot(x.Name, machine)) {
			m.info("stonith-ng", "%s is given up: %s has started since", name, x.Name)
			m.do(Spare{name})
		}
	}
	if m.lives[x.Name] = x.Incarnation; old != x.Incarnation || machine != 0 {
		m.machines[x.Name] = machine
	}
}

func (m *Machine) sameBoot(node string, machine uint32) bool {
	return machine != 0 && m.machines[node] == machine
}

// Answered reports whether a request to fence has ended since its mark, whoever has seen to
// that: several may want the same.
func (m *Machine) Answered(mark Mark, node, action string) bool {
	return slices.ContainsFunc(m.fences.Events, func(e fencing.Event) bool { return e.Ends(node, action, mark.Event) })
}

// Met is what the DC asks before it takes a request that an older DC has had, or that was
// made in an older view: whether it is under way or has ended, so that nobody is shot twice.
// A node that has begun another life since is not shot: it has restarted, but is not off.
func (m *Machine) Met(now time.Time, mark Mark, node, action, client, origin string) bool {
	m.now = now
	if m.dc == nil || len(m.dc.waiting) > 0 {
		return false
	}
	s := m.strikes[node]
	switch {
	case s != nil && s.client == client && s.origin == origin && s.action == action, m.Answered(mark, node, action):
		return true
	case action == "on" || !m.view.Has(node) || mark.Life == 0 || m.lives[node] == mark.Life:
		return false
	}
	e := fencing.Event{Target: node, Action: action, Status: fencing.Success, Client: client, Origin: origin,
		Reason: "it has restarted since that was asked for", Completed: now.Unix()}
	if m.sameBoot(node, mark.Machine) {
		e.Status, e.Reason = fencing.Failed, "only its daemon seems to have restarted since that was asked for; a device may still be at work"
	} else if action == "off" {
		e.Status, e.Reason = fencing.Failed, e.Reason+", and is a member: ask again if it is still to be off"
	}
	m.fences.Add(e)
	m.tellFencing()
	return true
}
