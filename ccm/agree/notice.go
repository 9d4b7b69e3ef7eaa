package agree

// A machine that is ignored may be a quorum by itself, as half of a pair is. A notice tells it not
// to use that (rule 33). Notices travel like a profile, in an echo to no incarnation.
const (
	// retiredMark names a retired store. That stays true, so the notice may be late or replayed.
	retiredMark = 0x51_54_4d_03
	// takenMark names an incarnation whose name another running machine has.
	takenMark = 0x51_54_4d_04
)

func (m *Machine) tellRetired(store string) {
	m.datagram("", &Echo{Promised: Ballot{Number: retiredMark << 32, Proposer: store}})
}

func (m *Machine) tellTaken(x Member) {
	m.datagram("", &Echo{Sent: int64(x.Incarnation), Promised: Ballot{Number: takenMark << 32, Proposer: x.Name}})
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
		if (Member{e.Promised.Proposer, uint64(e.Sent)}) == m.me() && !m.cfg.Resumed {
			m.nameTaken = true
		}
	default:
		return false
	}
	return true
}

// isSecond reports whether another machine had this node's name when it started, and it has been in no view since.
func (m *Machine) isSecond() bool { return m.nameTaken && m.inst.IsZero() }

// onNamesake answers a heartbeat with this node's own name, since there may be no peer to do so.
func (m *Machine) onNamesake(incarnation uint64, b *Beat) {
	if m.now < m.answeredNamesake || m.cfg.Machine == 0 || profileOf(b).machine == m.cfg.Machine || m.planted(PlantNewestName) {
		return
	}
	established := !m.inst.IsZero() || m.cfg.Resumed
	switch {
	case m.fromRetired(m.cfg.Self, b):
		m.tellRetired(b.Disk)
	case m.isSecond() || m.isRemoved():
		return
	case established || m.cfg.Incarnation < incarnation && !m.stamped.Less(b.Stamped):
		m.tellTaken(Member{m.cfg.Self, incarnation})
	default:
		return
	}
	m.answeredNamesake = m.now + m.t.k/4
}
