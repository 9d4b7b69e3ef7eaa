package agree

import (
	"cmp"
)

// profile is what a node says about itself in its heartbeats (rule 32). The zero
// value stands for one that has not come yet.
type profile struct {
	deadtime, takeover int64 // whole milliseconds, in nanoseconds
	machine            uint32
}

func (p profile) known() bool { return p.deadtime != 0 }

// profileMark fills the upper half of the first word of an encoded profile.
const profileMark = 0x51_54_4d_01

const millisecond = 1_000_000

func ceilMillisecond(ns int64) int64 { return (ns + millisecond - 1) / millisecond * millisecond }

func (p profile) encode() (seed, mask uint64) {
	return profileMark<<32 | uint64(p.machine), uint64(p.deadtime/millisecond)<<32 | uint64(p.takeover/millisecond)
}

func decodeProfile(seed, mask uint64) profile {
	if seed>>32 != profileMark {
		return profile{}
	}
	return profile{deadtime: int64(mask>>32) * millisecond, takeover: int64(uint32(mask)) * millisecond, machine: uint32(seed)}
}

// attachProfile puts this node's profile into Seed and Mask, which are needed only if Row
// is empty, and otherwise into an echo that is addressed to no incarnation.
func (m *Machine) attachProfile(b *Beat) {
	seed, mask := profile{ceilMillisecond(m.t.d), m.t.t, m.cfg.Machine}.encode()
	if len(b.Row) > 0 {
		b.Seed, b.Mask = seed, mask
		return
	}
	m.datagram("", &Echo{Sent: int64(mask), Promised: Ballot{Number: seed}})
}

// profileOf returns the profile that a message carries, if any.
func profileOf(msg Message) profile {
	switch msg := msg.(type) {
	case *Beat:
		if len(msg.Row) > 0 {
			return decodeProfile(msg.Seed, msg.Mask)
		}
	case *Echo:
		if msg.Incarnation == 0 {
			return decodeProfile(msg.Promised.Number, uint64(msg.Sent))
		}
	}
	return profile{}
}

// machinesOf returns [View].Machines.
func (m *Machine) machinesOf(members []ViewMember) map[string]uint32 {
	machines := make(map[string]uint32, len(members))
	for _, x := range members {
		if p := m.peers[x.Name]; x.Name == m.cfg.Self {
			machines[x.Name] = m.cfg.Machine
		} else if p != nil && p.inc == x.Incarnation {
			machines[x.Name] = p.profile.machine
		}
	}
	return machines
}

// deadtimeOf is the silence after which a peer is dead: its own deadtime, so that all
// nodes judge it alike.
func (m *Machine) deadtimeOf(p *peer) int64 {
	if !p.profile.known() || m.planted(PlantOwnTimers) {
		return m.t.d
	}
	return p.profile.deadtime
}

// takeoverOf is how long an echo may keep resources on a peer.
func (m *Machine) takeoverOf(p *peer) int64 {
	if !p.profile.known() || m.planted(PlantOwnTimers) {
		return m.t.t
	}
	return p.profile.takeover
}

// longestTakeover is the longest takeover time of any node.
func (m *Machine) longestTakeover() int64 {
	t := m.t.t
	for _, p := range m.order {
		t = max(t, m.takeovers[p.name], m.takeoverOf(p))
	}
	return t
}

// newPeer returns a peer that may have been given an echo just before this daemon started.
func (m *Machine) newPeer(name string) *peer {
	return &peer{name: name, conf: m.start, until: m.start + cmp.Or(m.takeovers[name], m.t.t)}
}

// confirm notes an echo to a peer. Its takeover time is on disk before the echo
// leaves, so that a restart of this node does not shorten the wait.
func (m *Machine) confirm(p *peer) {
	p.conf, p.released = m.now, false
	t := m.takeoverOf(p)
	if m.now+t < p.until {
		return // an earlier incarnation had longer timers
	}
	p.until = m.now + t
	if m.takeovers[p.name] != t {
		m.takeovers[p.name] = t
		m.out.Write.Takeovers = encodeTakeovers(m.takeovers)
	}
}

// echoAge is the age of the last echo to x as a promise reports it. The proposer
// compares ages with its own takeover time, so the age is shifted by the difference
// between that and the takeover time of x. It may be negative.
func (m *Machine) echoAge(x *peer) int64 {
	limit := m.t.t
	if p := m.peers[m.promised.Proposer]; p != nil {
		if limit = m.takeoverOf(p); !p.beaten {
			limit = 0
		}
	}
	if m.newStore { // see Machine.noteAdmission; the others may have admitted it without its knowledge
		return limit - max(x.until-m.now, 0)
	}
	return limit - (x.until - m.now)
}

// probe sends heartbeats eight times as often from the end of the lease until shortly
// after deadtime, so that a network which returns in time is noticed in time.
func (m *Machine) probe() {
	if !m.hasBase {
		return
	}
	confirmed := m.base
	if confirmed == m.now { // a quorum by itself
		confirmed = -Never
		for _, p := range m.order {
			if p.hasEcho && p.alive {
				confirmed = max(confirmed, p.echo)
			}
		}
	}
	if age := m.now - confirmed; age < m.t.l || age > m.t.d+m.t.k {
		return
	}
	next := m.lastBeat + m.t.k/8
	if m.now >= next {
		m.beatNow, next = true, m.now+m.t.k/8
	}
	m.wake(next)
}

func encodeTakeovers(times map[string]int64) []byte {
	var e encoder
	e.uint(uint64(len(times)))
	for _, name := range sortedKeys(times) {
		e.str(name)
		e.int(times[name])
	}
	return e.b
}

func decodeTakeovers(b []byte) (map[string]int64, error) {
	times := map[string]int64{}
	if len(b) == 0 {
		return times, nil
	}
	d := decoder{b: b}
	for range d.count(maxBytes) {
		name := d.str()
		times[name] = d.int()
	}
	return times, d.end()
}
