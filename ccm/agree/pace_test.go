package agree

import "testing"

// Whatever their phases and the drift of their clocks, members come to send with the DC, and never less often than every k.
func TestHeartbeatsKeepStep(t *testing.T) {
	for seed := range int64(20) {
		s := newSim(seed, 5, 0, false)
		s.manual, s.inStep = true, true
		s.start().run(s.now + 1000*msec)
		k := int64(s.t.Beat)
		for _, n := range s.nodes {
			n.ppm, n.off = n.ppm/100, n.off+s.now/1_000_000*(n.ppm-n.ppm/100)
			n.m.nextBeat -= s.r.Int63n(k)
		}
		dc, inStep := s.node(s.nodes[0].m.View().DC), s.now+40*k
		last, checked := map[*simNode]int64{}, 0
		s.hook = func(from, _ *simNode, msg Message) (int64, bool) {
			if _, ok := msg.(*Beat); !ok {
				return 0, false
			}
			if gap := s.now - last[from]; last[from] != 0 && gap > k+k/1000 {
				t.Fatalf("seed %d: %s sends after %d ns", seed, from.name, gap)
			}
			if last[from] = s.now; s.now > inStep {
				if checked++; s.now-last[dc] > 3*msec && last[dc]+dc.m.ownInterval()-s.now > msec {
					t.Fatalf("seed %d: %s sends %d ns after the DC", seed, from.name, s.now-last[dc])
				}
			}
			return 0, false
		}
		if s.run(s.now + 80*k); checked < 5*4*39 || s.viol != "" {
			t.Fatalf("seed %d: %d heartbeats; %s", seed, checked, s.viol)
		}
	}
}
