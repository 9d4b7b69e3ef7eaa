package agree

import "slices"

// refusedSet is a set of members that was no quorum by the newest state among them, which had this stamp.
type refusedSet struct {
	members []Member
	stamped Ballot
}

// asksArbiter reports whether a set is no quorum by this node's state, but may be one by that of an
// arbiter in it. Arbiters do not propose, so this node has to, once (rule 23).
func (m *Machine) asksArbiter(set uint64) bool {
	counts := func(v Voters) func(string) bool {
		return func(name string) bool { return m.bits[name]&set != 0 && m.diskKnown(v, name) }
	}
	stamp, newest := m.newestStamp(set)
	holders := m.list(newest)
	if stamp.IsZero() || !slices.ContainsFunc(holders, m.isArbiter) || m.isRemoved() || m.second || m.hasEach(counts) ||
		m.noQuorum.stamped == stamp && slices.Equal(m.noQuorum.members, m.members(set)) {
		return false
	}
	if !slices.ContainsFunc(holders, func(name string) bool { return !m.isArbiter(name) }) {
		return true
	}
	// A heartbeat does not tell which changes of a view its sender has, such as the end of a joint phase.
	have, total := m.voters().Votes(counts(m.voters()))
	return 2*have > total
}
