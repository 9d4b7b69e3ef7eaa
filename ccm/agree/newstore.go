package agree

// A node that has lost its disk has forgotten the takeover times of its peers, and may have renewed a
// longer lease than its own timers allow for. So its ages count only from the admission of its new
// store, for which the other voters have proved that all nodes outside have expired (rule 29).

// hasNewStore reports whether a member of the own round is a voter whose store is not admitted yet.
func (m *Machine) hasNewStore(member string) bool {
	v, votes := m.voters()[member]
	return votes && m.round.promises[member].Disk != v.Disk
}

// noteAdmission lets no later promise of this node say that a peer had expired before its store was admitted.
func (m *Machine) noteAdmission() {
	wasNew := m.newStore
	if m.newStore = m.rep.meta.Voters[m.cfg.Self].Disk != m.cfg.Disk; m.newStore || !wasNew {
		return
	}
	for _, p := range m.order {
		if p.until = max(p.until, m.now); m.takeovers[p.name] < 0 {
			delete(m.takeovers, p.name)
			m.out.Write.Takeovers = encodeTakeovers(m.takeovers)
		}
	}
}
