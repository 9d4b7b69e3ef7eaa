package nodecore

// pairEvidence is what half of a pair knows of its peer beyond the published terms, which neither half changes alone.
type pairEvidence struct {
	// fencing: a takeover waits for fencing, whatever the terms say.
	fencing bool
	// released names the peer once it is proved to run nothing.
	released string
}

// Reserves tells the membership layer whether a node may still run something after its lease.
// Its name then goes to no machine with another store, whose joining would end the wait for evidence.
func (s *State) Reserves(node string, pair bool) bool {
	known := s.pair.Load()
	if known != nil && known.released == node {
		return false
	}
	return s.Terms()[node].Binding() || pair && (known == nil || known.fencing)
}

// waitsForFencing reports whether half of a pair needs evidence for a takeover.
func (n *Node) waitsForFencing() bool { return n.rules.Fencing && (n.rules.Device || n.rules.Watchdog) }

// sharePairEvidence keeps [State.Reserves] up to date.
func (n *Node) sharePairEvidence() {
	known := pairEvidence{fencing: n.waitsForFencing()}
	if n.view.Quorum && n.view.Apart {
		evidence := n.Controller.Evidence()
		for _, node := range n.view.Lost {
			if !n.Controller.Unproven(node).Binding() && (!known.fencing || evidence.IsDown(node)) {
				known.released = node
				break
			}
		}
	}
	if old := n.state.pair.Load(); old == nil || *old != known {
		n.state.pair.Store(&known)
	}
}
