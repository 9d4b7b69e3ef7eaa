package agree

import "slices"

// PeerInfo is another node as the failure detector sees it.
type PeerInfo struct {
	Name        string
	Incarnation uint64
	// Alive: beats came within deadtime. Ever: at any time in this life of ours.
	Alive, Ever bool
	// Config is the digest of its ha.cf.
	Config uint64
	// Removed nodes were taken out of the cluster and do not count.
	Removed bool
	// Unfit: it says that it cannot do a DC's work (see [Machine.SetFit]).
	Unfit bool
	// HeardBy are the others heard here that say they hear it, sorted.
	HeardBy []string
	// Deaf: it has been alive for a deadtime, and says that it does not hear this node.
	Deaf bool
	// Heard is when its last beat came, Confirmed the send time of the newest of
	// our beats that it has echoed; 0: never.
	Heard, Confirmed int64
	// Deadtime is the silence after which it is dead, in nanoseconds.
	Deadtime int64
	// Twin: a second machine with its name is heard, and ignored.
	Twin bool
	// Outdated: it is heard, and refused for its version.
	Outdated bool
	// Left: its last daemon has said that it ends.
	Left bool
}

// Peers lists the other configured nodes, sorted.
func (m *Machine) Peers() []PeerInfo {
	out := make([]PeerInfo, len(m.order))
	for i, p := range m.order {
		out[i] = PeerInfo{Name: p.name, Incarnation: p.inc, Alive: p.alive, Ever: p.ever, Config: p.config, Removed: m.wasRemoved(p.name), Unfit: p.unfit, Deadtime: m.deadtimeOf(p), Twin: m.twinned(p), Left: p.left != 0 && p.left >= p.inc}
		out[i].Outdated = slices.Contains(m.outdated, p.name)
		for _, q := range m.order {
			if q != p && q.alive && q.row&p.bit != 0 {
				out[i].HeardBy = append(out[i].HeardBy, q.name)
			}
		}
		out[i].Deaf = p.alive && p.row&m.self == 0 && m.now-p.since > m.deadtimeOf(p)
		if p.ever {
			out[i].Heard = p.heard
		}
		if p.hasEcho {
			out[i].Confirmed = p.echo
		}
	}
	return out
}

// IsHeardBy reports whether a peer has last said that it hears this node.
func (m *Machine) IsHeardBy(name string) bool {
	return m.peers[name] != nil && m.saysItHears(name, m.cfg.Self)
}
