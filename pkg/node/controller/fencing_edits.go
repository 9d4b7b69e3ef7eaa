package controller

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/fencing"
)

// followDevices makes the remaining steps of the cluster's own fencing anew if the devices have been edited:
// an outlet that was corrected may be another node's. It reports whether the present step has changed.
func (m *Machine) followDevices(s *strike) bool {
	left, present, edited := m.stepsLeft(s)
	if !edited {
		return false
	}
	failed, done := slices.Clone(s.plan[:len(s.plan)-len(s.steps)]), 0
	if present >= 0 {
		done = len(left[present]) - len(s.steps[0])
		left = slices.Concat(left[present:present+1], left[:present], left[present+1:])
	}
	s.devices, s.plan = m.dc.devices, append(failed, left...)
	if s.take(left); done > 0 {
		s.steps[0] = s.steps[0][done:]
	}
	return present < 0
}

var errSuperseded = errors.New("its devices or level were edited during the call, so its success proves nothing")

// supersede tells the members which last calls of a level no longer fence their target, as after a power supply was added.
// They decide whether that has come in time, because after a success they switch the supplies on again.
func (m *Machine) supersede() {
	for _, target := range slices.Sorted(maps.Keys(m.strikes)) {
		s := m.strikes[target]
		if s.key == "" || s.superseded == s.key || !s.steps[0][0].Final {
			continue
		}
		if _, present, edited := m.stepsLeft(s); edited && present < 0 {
			s.superseded = s.key
			rejoined := s.lost && m.view.Has(target)
			m.send(s.at, &message{Kind: msgFence, TransitionKey: s.key, Order: &s.steps[0][0], Rejoined: rejoined, Superseded: true})
		}
	}
}

// Superseded reports whether the success of a [Strike] that is under way would not count. Its
// target must then not be switched on, which could undo the fencing that follows.
func (m *Machine) Superseded(s Strike) bool {
	d := m.duties[s.Order.Name()]
	return d != nil && d.superseded
}

// stepsLeft returns the steps that have not failed yet by the newest devices, and the index of the present one among them, or -1.
// known is false if there are no newer devices than those of the strike.
func (m *Machine) stepsLeft(s *strike) (left [][]fencing.Order, present int, known bool) {
	if s.client != fencingClient || m.dc.devices == nil || m.dc.devices == s.devices {
		return nil, -1, false
	}
	failed := s.plan[:len(s.plan)-len(s.steps)]
	left = slices.DeleteFunc(m.dc.devices.Orders(s.target, s.action), func(step []fencing.Order) bool {
		return slices.ContainsFunc(failed, func(f []fencing.Order) bool { return sameCalls(f, step) })
	})
	return left, slices.IndexFunc(left, func(step []fencing.Order) bool { return len(s.steps) > 0 && sameCalls(step, s.plan[len(failed)]) }), true
}

// sameCalls reports whether two steps tell the same devices the same.
func sameCalls(a, b []fencing.Order) bool {
	return slices.EqualFunc(a, b, func(a, b fencing.Order) bool { return a.Action == b.Action && sameOutlet(&a, &b) })
}

// sameOutlet reports whether two orders are for the same device and node. The cluster's own parameters,
// such as delays, do not decide what an agent switches.
func sameOutlet(a, b *fencing.Order) bool {
	agentParams := func(o *fencing.Order) map[string]string {
		params := maps.Clone(o.Params)
		maps.DeleteFunc(params, func(name, _ string) bool {
			return strings.HasPrefix(name, "pcmk_") && !strings.HasSuffix(name, "_action")
		})
		return params
	}
	return a.Device == b.Device && a.Agent == b.Agent && a.Port == b.Port && a.Argument == b.Argument && maps.Equal(agentParams(a), agentParams(b))
}
