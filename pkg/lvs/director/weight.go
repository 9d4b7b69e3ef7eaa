package director

import "github.com/quorate/quorate/pkg/probe"

// weight is the one that the server's check has asked for, or else the configured one.
func (r *server) weight() int {
	if r.asked != nil {
		return *r.asked
	}
	return r.Weight
}

// weigh takes the weight from a check that has passed. One that names none changes nothing.
func (m *Machine) weigh(r *server, o probe.Outcome) {
	if o.Weighed && (r.asked == nil || *r.asked != o.Weight) {
		r.asked, m.out.Changed = &o.Weight, true
		if r.up {
			m.balance(r.of)
		}
	}
}
