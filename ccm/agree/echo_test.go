package agree

import (
	"slices"
	"testing"
)

func TestEchoWaitsOnlyForWhatItReliesOn(t *testing.T) {
	type step func(m *Machine, p *peer)
	nothing := func(*Machine, *peer) {}
	change := func(m *Machine, _ *peer) { m.out.Write.Changes = []Change{{}} }
	with := func(m *Machine, p *peer) {
		m.bind(Ballot{Number: m.promised.Number + 1}, []Member{m.me(), {p.name, p.inc}})
	}
	without := func(m *Machine, _ *peer) { m.bind(Ballot{Number: m.promised.Number + 1}, []Member{m.me()}) }
	absence := func(m *Machine, p *peer) {
		m.takeovers[p.name] = -1
		m.out.Write.Takeovers = encodeTakeovers(m.takeovers)
	}
	absenceOfAnother := func(m *Machine, _ *peer) { absence(m, m.order[1]) }
	removal := func(m *Machine, _ *peer) { m.removed = Ballot{Number: 1}; m.out.Write.Removed = &m.removed }
	for name, row := range map[string]struct {
		durable, underWay, next step
		early                   bool
	}{
		"changes":                           {nothing, change, change, true},
		"a promise that keeps it":           {nothing, with, nothing, true},
		"a change, then such a promise":     {nothing, change, with, true},
		"the takeover time of another node": {nothing, absenceOfAnother, nothing, true},
		"a promise that admits it":          {without, with, nothing, false},
		"a promise that leaves it out":      {nothing, without, with, false},
		"its absence":                       {nothing, absence, nothing, false},
		"a change, after its absence":       {absence, change, nothing, false},
		"a removal":                         {nothing, removal, nothing, false},
	} {
		m := directed(t, 3, 0).nodes[0].m
		p := m.order[0]
		row.durable(m, p)
		m.Ready()
		durable := m.promised
		row.underWay(m, p)
		m.Ready()
		row.next(m, p)
		m.onBeat(p, &Beat{Sent: p.sent + 1}, m.now)
		echoes := func(list []Envelope, promised Ballot) bool {
			return slices.ContainsFunc(list, func(e Envelope) bool { echo, ok := e.Msg.(*Echo); return ok && echo.Promised == promised })
		}
		early, _ := m.Early()
		later, _ := m.Ready()
		if echoes(early, durable) != row.early || len(early) > 0 != row.early || echoes(later.Messages, m.promised) == row.early {
			t.Errorf("during the write of %s: at once %v, afterwards %v", name, early, later.Messages)
		}
	}
}
