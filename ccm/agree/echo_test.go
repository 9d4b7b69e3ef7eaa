package agree

import (
	"slices"
	"testing"
)

func TestEchoWaitsOnlyForWhatItReliesOn(t *testing.T) {
	change, promise, takeovers := Write{Changes: []Change{{}}}, Write{Promise: &PromiseWrite{}}, Write{Takeovers: []byte{0}}
	for name, row := range map[string]struct {
		underWay, next Write
		early          bool
	}{
		"changes":                      {change, change, true},
		"a promise":                    {promise, Write{}, false},
		"a takeover time":              {takeovers, Write{}, false},
		"a removal":                    {Write{Removed: &Ballot{}}, Write{}, false},
		"a change, then a promise":     {change, promise, false},
		"a change, then takeover time": {change, takeovers, false},
	} {
		m := directed(t, 3, 0).nodes[0].m
		m.out.Write = row.underWay
		m.Ready()
		m.out.Write = row.next
		p := m.order[0]
		m.onBeat(p, &Beat{Sent: p.sent + 1}, m.now)
		isEcho := func(e Envelope) bool { _, ok := e.Msg.(*Echo); return ok }
		early, _ := m.Early()
		later, _ := m.Ready()
		if slices.ContainsFunc(early, isEcho) != row.early || slices.ContainsFunc(later.Messages, isEcho) == row.early {
			t.Errorf("during the write of %s: at once %v, afterwards %v", name, early, later.Messages)
		}
	}
}
