package agree

import (
	"slices"
	"time"
)

// A node may undertake to release some addresses long before its takeover time (rule 36). Its peers then leave it out
// of their ballots as soon as that shorter time has passed, so that those addresses can move even if it was the DC.
// Until deadtime it stays in the view as an absent member: it takes no part, and it is not lost.

// Quick is an [App] that knows the published takeover time of a node's quick addresses, 0 if it has none.
type Quick interface {
	QuickTakeover(node string) time.Duration
}

func (m *Machine) quickOf(name string) int64 {
	if app, ok := m.rep.app.(Quick); ok {
		return int64(app.QuickTakeover(name))
	}
	return 0
}

// longestQuick is the longest such time of any node.
func (m *Machine) longestQuick() (t int64) {
	for _, name := range m.names {
		t = max(t, m.quickOf(name))
	}
	return t
}

// patienceFor is the silence after which a peer is left out of new ballots.
func (m *Machine) patienceFor(p *peer) int64 {
	t := m.quickOf(p.name)
	if m.isArbiter(p.name) { // it publishes nothing, and must not hold up a view
		if t = m.longestQuick(); t > 0 {
			t = max(t, 4*m.intervalOf(p))
		}
	}
	if t == 0 {
		return m.deadtimeOf(p)
	}
	return min(t, m.deadtimeOf(p))
}

// detectQuiet notes when a peer that is alive has been silent for that long.
func (m *Machine) detectQuiet(p *peer) {
	patience := m.patienceFor(p)
	if p.quiet || patience == m.deadtimeOf(p) {
		return
	}
	if at := max(p.heard+patience, p.sparedUntil); m.now < at {
		m.wake(at)
		return
	}
	p.quiet, m.beatNow, m.targetOK = true, true, false
}

// endQuiet takes a heartbeat that arrived at the given time.
func (m *Machine) endQuiet(p *peer, at int64) {
	if p.sparedUntil = 0; p.quiet && m.now-at < m.patienceFor(p) {
		p.quiet, p.back, m.targetOK = false, m.now, false
		m.arrived()
	}
}

// ballotRow is the row without the quiet peers. Heartbeats carry it, and targets follow from it.
func (m *Machine) ballotRow() uint64 {
	row := m.row()
	for _, p := range m.order {
		if p.quiet {
			row &^= p.bit
		}
	}
	return row
}

// outageEnds returns until when a view of a set waits for the other members, because one in it has only just
// been heard again. After an outage of the whole network they follow within a heartbeat.
func (m *Machine) outageEnds(set uint64) int64 {
	end := int64(-Never)
	awaited := func(p *peer) bool { return p.alive && p.bit&set == 0 && hasMember(m.instM, p.name) }
	if slices.ContainsFunc(m.order, awaited) && m.longestQuick() > 0 {
		for _, p := range m.order {
			if p.bit&set != 0 {
				end = max(end, max(p.back, p.resumed)+m.t.k+m.t.k/4)
			}
		}
	}
	return end
}

// staysMember reports whether a member of the last view remains one although it is not in the ballot.
func (m *Machine) staysMember(name string) bool {
	p := m.peers[name]
	if p == nil || !p.ever || p.left == p.inc || p.shunned > m.now || m.wasRemoved(name) || m.longestQuick() == 0 {
		return false
	}
	end := p.conf + m.deadtimeOf(p)
	m.wake(end)
	return m.now < end
}

// absentees returns the absent members of the installed view, sorted.
func (m *Machine) absentees() (absent []Member) {
	if m.inst != m.stamped || len(m.rep.meta.Born) == len(m.instM) {
		return nil
	}
	for _, name := range sortedKeys(m.rep.meta.Born) {
		if !hasMember(m.instM, name) {
			absent = append(absent, Member{name, m.rep.meta.Born[name].Incarnation})
		}
	}
	return absent
}

func (m *Machine) isAbsent(name string) bool { return hasMember(m.absentees(), name) }

// absenceOver reports whether an absent member is to be declared lost, which takes a new view.
func (m *Machine) absenceOver() bool {
	return slices.ContainsFunc(m.absentees(), func(x Member) bool { return !m.staysMember(x.Name) })
}

// plainAgeKey is the key in [Promise].Ages for an age that is not shifted by takeover times. It is no node's name.
func plainAgeKey(name string) string { return " " + name }

// addPlainAges enters those ages for the nodes that may become absent members. One that does not fit only lengthens the wait.
func (m *Machine) addPlainAges(ages map[string]int64) {
	for _, p := range m.order {
		if key := plainAgeKey(p.name); m.quickOf(p.name) > 0 && !hasMember(m.promisedM, p.name) && len(ages) < maxNodes && len(key) <= maxName {
			ages[key] = m.now - p.conf
		}
	}
}

// oldAt returns from when on a member's last echo to x holds no lease any more: for a question of the program above
// about an absent member, that of its quick addresses.
func (m *Machine) oldAt(c *check, member, x string) int64 {
	at, age := m.round.gotAt[member], m.age(member, x)
	if age >= Never {
		return -Never
	}
	end := at + m.t.t - age
	plain, told := m.round.promises[member].Ages[plainAgeKey(x)]
	if quick := m.quickOf(x); c != nil && !c.own && told && quick > 0 && m.isAbsent(x) {
		if m.planted(PlantQuickAtOnce) {
			return -Never
		}
		end = min(end, at+quick-plain)
	}
	return end
}
