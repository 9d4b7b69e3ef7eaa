package agree

import (
	"slices"
	"testing"
)

// The DC is a. Each fault has lasted three heartbeats, which is less than a deadtime.
func TestDCKnowsOfLostLinksBetweenMembers(t *testing.T) {
	for name, c := range map[string]struct {
		fault   func(d disaster)
		suspect []string
	}{
		"none":                  {func(disaster) {}, nil},
		"two lose each other":   {func(d disaster) { d.cutBoth("b", "c", true) }, []string{"b", "c"}},
		"one crashes":           {func(d disaster) { d.powerOff("c") }, []string{"c"}},
		"one receives nothing":  {func(d disaster) { d.cutTo("c", "a", "b", "d") }, []string{"c"}},
		"one misses the other":  {func(d disaster) { d.cutTo("c", "b") }, []string{"b", "c"}},
		"one loses the arbiter": {func(d disaster) { d.cutBoth("b", "e", true) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			d := disaster{newSim(1, 5, 0, false), t}
			d.arbiters = []string{"e"}
			d.start()
			d.pass(1500)
			dc := d.node("a").m
			if !dc.leads() {
				t.Fatalf("the DC is %s", dc.view.DC)
			}
			c.fault(d)
			d.pass(3 * d.t.Beat.Milliseconds())
			if got := slices.DeleteFunc([]string{"a", "b", "c", "d"}, dc.Answers); !slices.Equal(got, c.suspect) {
				t.Errorf("the DC doubts %v, want %v", got, c.suspect)
			}
		})
	}
}

func TestReportOfALostLinkExpires(t *testing.T) {
	d := disaster{newSim(1, 3, 0, false), t}
	d.start()
	d.pass(1500)
	dc, beat := d.node("a").m, d.t.Beat.Milliseconds()
	d.cutBoth("b", "c", true)
	d.pass(3 * beat)
	if dc.Answers("b") {
		t.Fatal("the lost link is not reported")
	}
	d.cutBoth("b", "c", false)
	d.pass(3 * beat)
	if !dc.Answers("b") || !dc.Answers("c") {
		t.Error("the report outlasts the fault")
	}
}

// cutTo drops what some nodes send to one.
func (d disaster) cutTo(listener string, senders ...string) {
	for _, sender := range senders {
		d.cut[d.node(sender).id][d.node(listener).id] = true
	}
}
