package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/pkg/fencing"
)

// followDevices makes the remaining steps of the cluster's own fencing anew if the devices have been edited:
// an outlet that was corrected may be another node's. It reports whether the present step has changed.
func (m *Machine) followDevices(s *strike) bool {
	if s.client != fencingClient || m.dc.devices == nil || m.dc.devices == s.devices {
		return false
	}
	failed := slices.Clone(s.plan[:len(s.plan)-len(s.steps)])
	left := slices.DeleteFunc(m.dc.devices.Orders(s.target, s.action), func(step []fencing.Order) bool {
		return slices.ContainsFunc(failed, func(f []fencing.Order) bool { return sameCalls(f, step) })
	})
	goesOn := len(left) > 0 && len(s.steps) > 0 && sameCalls(left[0], s.plan[len(failed)])
	done := 0
	if goesOn {
		done = len(left[0]) - len(s.steps[0])
	}
	s.devices, s.plan = m.dc.devices, append(failed, left...)
	if s.take(left); goesOn {
		s.steps[0] = s.steps[0][done:]
	}
	return !goesOn
}

// sameCalls reports whether two steps tell the same devices the same.
func sameCalls(a, b []fencing.Order) bool {
	return slices.EqualFunc(a, b, func(a, b fencing.Order) bool {
		return a.Name() == b.Name() && a.Agent == b.Agent && a.Port == b.Port && a.Argument == b.Argument && maps.Equal(a.Params, b.Params)
	})
}
