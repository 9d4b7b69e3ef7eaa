package agree

import (
	"cmp"
	"strings"
)

// A machine that is ignored may be a quorum by itself, as half of a pair is, or with a member that has just
// started. A notice tells it to stay out (rule 33). Notices travel like a profile, in an echo to no incarnation.
const (
	// retiredMark names a retired store. That stays true, so the notice may be late or replayed.
	retiredMark = 0x51_54_4d_03
	// takenMark names an incarnation whose name another running machine has, and the store of that machine.
	takenMark = 0x51_54_4d_04
)

// secondStore is what a machine whose name is taken gives as its store. No version counts it.
const secondStore = "second"

func (m *Machine) tellRetired(store string) {
	m.datagram("", &Echo{Promised: Ballot{Number: retiredMark << 32, Proposer: store}})
}

func (m *Machine) tellTaken(x Member, holderStore string) {
	m.datagram("", &Echo{Sent: int64(x.Incarnation), Promised: Ballot{Number: takenMark << 32, Proposer: holderStore + " " + x.Name}})
}

// takeNotice reports whether a message is a notice, and follows one that is meant for this machine.
func (m *Machine) takeNotice(msg Message) bool {
	e, ok := msg.(*Echo)
	if !ok || e.Incarnation != 0 {
		return false
	}
	switch e.Promised.Number {
	case retiredMark << 32:
		if e.Promised.Proposer == m.cfg.Disk {
			m.retire()
		}
	case takenMark << 32:
		if holderStore, name, _ := strings.Cut(e.Promised.Proposer, " "); (Member{name, uint64(e.Sent)}) == m.me() {
			m.yieldName(holderStore)
		}
	default:
		return false
	}
	return true
}

// yieldName takes this incarnation out of the protocol, unless it has the better claim to its name.
func (m *Machine) yieldName(holderStore string) {
	recorded := m.rep.meta.Voters[m.cfg.Self].Disk == m.cfg.Disk
	if m.second || m.established() || recorded && holderStore != m.cfg.Disk {
		return
	}
	m.stepDown()
	m.second, m.joined, m.held, m.beatNow = true, Ballot{}, nil, true
	m.note(true, "%s", m.secondSentence())
}

func (m *Machine) established() bool { return !m.inst.IsZero() || m.cfg.Resumed }

func (m *Machine) secondSentence() string {
	return "another machine was running as " + m.cfg.Self + " when this one started; to replace it, power it off, point the fence device at this one and restart the daemon"
}

// announcedStore is the store in this node's heartbeats.
func (m *Machine) announcedStore() string {
	if m.second {
		return secondStore
	}
	return m.cfg.Disk
}

// onNamesake answers a heartbeat with this node's own name, since there may be no peer to do so.
func (m *Machine) onNamesake(incarnation uint64, b *Beat) {
	if m.now < m.answeredNamesake || m.cfg.Machine == 0 || profileOf(b).machine == m.cfg.Machine || m.planted(PlantNewestName) {
		return
	}
	switch {
	case m.fromRetired(m.cfg.Self, b):
		m.tellRetired(b.Disk)
	case m.second || m.isRemoved() || b.Disk == secondStore:
		return
	case m.established() || cmp.Or(b.Stamped.Compare(m.stamped), cmp.Compare(m.cfg.Incarnation, incarnation)) < 0: // the newer state, then the earlier start
		m.tellTaken(Member{m.cfg.Self, incarnation}, m.cfg.Disk)
	default:
		return
	}
	m.answeredNamesake = m.now + m.t.k/4
}
