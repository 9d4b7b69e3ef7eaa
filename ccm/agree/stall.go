package agree

import (
	"maps"
	"slices"
	"time"
)

// A node whose disk stalls stays a member and keeps its lease: it goes on with heartbeats and echoes that say
// only what its disk already has. To the others it looks like a node that has not yet received the rest.

// stalledMark tells the others of a stall. It travels like a profile, in an echo to no incarnation.
const stalledMark = 0x51_54_4d_06

// stored is what heartbeats and echoes rely on, as of one write.
type stored struct {
	promised, stamped, open, removed Ballot
	members                          []Member
	takeovers                        map[string]int64
}

// writes follows the caller's writes. After a crash the disk has either durable or pending.
type writes struct {
	durable, pending stored
	busy             bool
	since            int64
}

// beginWrite notes the write that [Machine.Ready] hands out. The one before it is durable.
func (m *Machine) beginWrite(w *Write) {
	d := &m.writes
	d.durable = d.pending
	d.pending = stored{promised: m.promised, stamped: m.stamped, removed: m.removed, members: m.promisedM, takeovers: d.durable.takeovers}
	if m.leads() {
		d.pending.open = m.round.ballot
	}
	if w.Takeovers != nil || d.pending.takeovers == nil {
		d.pending.takeovers = maps.Clone(m.takeovers)
	}
	if d.busy, d.since = !w.Empty(), m.now; !d.busy {
		d.durable = d.pending
	}
}

// Writing returns for how long the write under way has lasted, or 0.
func (m *Machine) Writing() time.Duration {
	if !m.writes.busy {
		return 0
	}
	return time.Duration(m.now - m.writes.since)
}

func (m *Machine) stalled() bool { return int64(m.Writing()) >= m.t.k }

// sendEcho acknowledges a heartbeat. During a write it names the durable promise and leaves at once, if
// this node would remember it after a crash (rules 7, 32, 34). Otherwise slow disks would end the peer's lease.
func (m *Machine) sendEcho(p *peer, sent int64) {
	covers := func(s *stored) bool {
		return hasMember(s.members, p.name) && s.takeovers[p.name] == m.takeovers[p.name] && s.removed == m.removed
	}
	queue, promised := &m.out, m.promised
	if d := &m.writes; d.busy && covers(&d.durable) && covers(&d.pending) {
		queue, promised = &m.early, d.durable.promised
	}
	queue.Messages = append(queue.Messages, Envelope{To: p.name, Datagram: true, Msg: &Echo{Incarnation: p.inc, Sent: sent, Promised: promised}})
}

// bypassStall moves what relies on no write ahead of the stalled one. Other datagrams are lost.
func (m *Machine) bypassStall() {
	m.out.Messages = slices.DeleteFunc(m.out.Messages, func(e Envelope) bool {
		switch msg := e.Msg.(type) {
		case *Beat:
			m.beatStalled(*msg)
		case *Echo:
			if msg.Incarnation == 0 && msg.Promised.Number != retiredMark<<32 {
				m.early.Messages = append(m.early.Messages, e)
			}
		case *Leaving, *Left:
			m.early.Messages = append(m.early.Messages, e)
		}
		return e.Datagram
	})
	m.out.Events = slices.DeleteFunc(m.out.Events, func(e Event) bool {
		switch e.(type) {
		case ViewEvent, OpenedEvent:
			return false
		}
		m.early.Events = append(m.early.Events, e)
		return true
	})
}

// beatStalled sends a heartbeat without the ballots that have yet to be written.
func (m *Machine) beatStalled(b Beat) {
	m.excuseLag(m.cfg.Self)
	m.early.Messages = append(m.early.Messages, Envelope{Datagram: true, Msg: &Echo{Sent: m.now, Promised: Ballot{Number: stalledMark << 32}}})
	if m.unfit || m.blocksView() {
		return
	}
	d := &m.writes.durable
	b.Promised = d.promised
	if !b.Stamped.IsZero() {
		b.Stamped = d.stamped
	}
	if b.Open != d.open {
		b.Open = Ballot{}
	}
	m.early.Messages = append(m.early.Messages, Envelope{Datagram: true, Msg: &b})
}

// blocksView reports whether a new view waits for this node's disk, and the others could form it by themselves.
// The node then falls silent, so that they do. If they could not, its silence would only end leases.
func (m *Machine) blocksView() bool {
	d := &m.writes.durable
	wanted, heard := m.promised != d.promised || m.stamped != d.stamped, m.row()
	for _, p := range m.order {
		if p.alive {
			wanted, heard = wanted || d.promised.Less(p.promised), heard|p.row
		}
	}
	return wanted && m.has(func(name string) bool {
		p := m.peers[name]
		return p != nil && p.bit&heard != 0 && !m.isStalled(p)
	})
}

func (m *Machine) isStalled(p *peer) bool { return m.now < p.stalledUntil }

func (m *Machine) takeStalled(p *peer, e *Echo) {
	if e.Incarnation == 0 && e.Promised.Number == stalledMark<<32 {
		p.stalledUntil = m.now + m.deadtimeOf(p)
		m.excuseLag(p.name)
	}
}

// excuseLag keeps the DC from proposing a view for a member whose disk stalls, which could not promise it (rule 15).
func (m *Machine) excuseLag(name string) {
	if m.leads() && hasMember(m.round.members, name) {
		m.round.gotOn = m.now
	}
}
