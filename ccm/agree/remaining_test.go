package agree

import "testing"

func TestQuorumWithoutCountsOnlyOnVotersThatWork(t *testing.T) {
	for name, fault := range map[string]func(d disaster){
		"the arbiter has just crashed": func(d disaster) { d.powerOff("c"); d.pass(3 * d.t.Beat.Milliseconds()) },
		"only b reaches the arbiter":   func(d disaster) { d.cutBoth("a", "c", true); d.pass(3000) },
	} {
		d := disaster{newSim(1, 3, 0, false), t}
		d.arbiters = []string{"c"}
		d.start()
		d.pass(1500)
		want := func(quorum bool) {
			t.Helper()
			for _, node := range []string{"a", "b"} {
				if d.node(node).m.QuorumWithout([]string{"b"}) != quorum {
					t.Errorf("%s: %s does not say %t", name, node, quorum)
				}
			}
		}
		want(true)
		fault(d)
		want(false)
	}
}
