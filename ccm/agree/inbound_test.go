package agree

import "testing"

// A node that receives nothing declares its peers dead one after the other. Meanwhile its ARP
// entries expire, so it may reach only one of them. The two healthy nodes must keep their leases.
func TestNodeThatReceivesNothingEndsNoOtherLease(t *testing.T) {
	for seed := range int64(10) {
		for _, ids := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
			victim, reached, unreached := ids[0], ids[1], ids[2]
			s := newSim(seed, 3, 0, false)
			s.manual = true
			s.start().run(s.now + (1000+7*seed)*msec)
			s.listen = func(n *simNode, e Event) {
				if l, ok := e.(LeaseEvent); ok && !l.Lease.Valid && n.id != victim {
					t.Errorf("seed %d, nodes %v: %s lost its lease", seed, ids, n.name)
				}
			}
			s.cut[reached][victim], s.cut[unreached][victim] = true, true
			s.run(s.now + int64(s.t.Deadtime)*3/4)
			s.cut[victim][unreached] = true
			s.run(s.now + 5*int64(s.t.Deadtime))
			if v := s.nodes[unreached].m.View(); s.viol != "" || !v.Quorum || len(v.Members) != 2 {
				t.Fatalf("seed %d, nodes %v: view %v %s\n%s", seed, ids, v, s.viol, s.story(t))
			}
		}
	}
}
