package controller

import (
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

// superseded reports whether the step that has just succeeded was edited meanwhile, as by adding a power supply.
// Its success counts if there is nothing else to try.
func (m *Machine) superseded(s *strike) bool {
	left, present, _ := m.stepsLeft(s)
	return len(left) > 0 && present < 0 && !s.unproven && s.action != "on"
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

// retract makes a member forget that an order has fenced its target.
func (m *Machine) retract(key string, o *fencing.Order) {
	if d := m.duties[o.Name()]; d != nil && d.key == key && d.over {
		delete(m.duties, o.Name())
		delete(m.shot, o.Target)
	}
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
