package agree

import (
	"fmt"
	"slices"
	"strings"
)

// A daemon of version 0.2.0 or older is refused (rule 35): what it sends is ignored, so it counts as lost.

// Outdated is the sentence on nodes that are refused for their version.
func Outdated(names ...string) string {
	return fmt.Sprintf("Quorate 0.2.0 or older runs on %s, which is refused as a member and may still run resources: "+
		"upgrade the cluster through 0.3.0, or stop it and upgrade all nodes", strings.Join(names, ", "))
}

// RefuseOutdated refuses a daemon of version 0.2.0. Its heartbeats look like those of 0.3.0, so the caller has to find that out.
func (m *Machine) RefuseOutdated(now int64, x Member) {
	m.advance(now)
	if p := m.peers[x.Name]; p != nil && p.inc == x.Incarnation {
		m.refuseOutdated(p)
	}
	m.settle()
}

func (m *Machine) refuseOutdated(p *peer) {
	if !p.outdated {
		p.outdated = true
		m.note(true, "%s", Outdated(p.name))
	}
	if p.alive {
		m.dead(p, "its version is too old")
	}
	p.outdatedUntil = m.now + m.takeoverOf(p) // if it has crashed, its guard needs that long
}

// ignoresVersion reports whether a message is ignored for the version of its sender.
func (m *Machine) ignoresVersion(p *peer, msg Message) bool {
	b, isBeat := msg.(*Beat)
	// The first release has no profile. That of a heartbeat without a row comes apart, and may only be late.
	unknown := isBeat && !p.profile.known()
	if p.outdated || unknown && len(b.Row) > 0 {
		m.refuseOutdated(p)
	}
	return p.outdated || unknown
}

// settleOutdated lists the refused nodes that may be running.
func (m *Machine) settleOutdated() {
	var names []string
	for _, p := range m.order {
		if p.outdated && m.now < p.outdatedUntil {
			names = append(names, p.name)
			m.wake(p.outdatedUntil)
		}
	}
	if !slices.Equal(names, m.outdated) {
		m.outdated, m.targetOK = names, false
	}
}

// yields reports whether this node does without quorum, because a refused node can have one of its own.
func (m *Machine) yields() bool { return len(m.outdated) > 0 && !m.meets() }

// hidesDeadlines reports whether a node runs the first release. That publishes no
// deadlines, so the end of its lease does not show what has stopped.
func (m *Machine) hidesDeadlines(name string) bool {
	return slices.Contains(m.outdated, name) && !m.peers[name].profile.known()
}
