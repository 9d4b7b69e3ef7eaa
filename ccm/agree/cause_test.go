package agree

import "testing"

// A lease ends before silent nodes count as dead. Their votes are missing all the same.
func TestCutOffNodeLacksVotes(t *testing.T) {
	for _, name := range []string{"a", "b", "c"} {
		s := newSim(1, 3, 0, false)
		s.manual = true
		s.start().run(s.now + 1000*msec)
		var causes []Cause
		s.listen = func(n *simNode, e Event) {
			if v, ok := e.(ViewEvent); ok && n.name == name && v.View.Event == EventInvalid {
				causes = append(causes, v.View.Cause)
			}
		}
		for _, other := range []string{"a", "b", "c"} {
			if other != name {
				s.cutBoth(name, other, true)
			}
		}
		s.run(s.now + 1000*msec)
		if len(causes) == 0 || causes[0] != CauseVotes || causes[len(causes)-1] != CauseVotes {
			t.Errorf("%s is cut off, and its views have the causes %q", name, causes)
		}
	}
}
