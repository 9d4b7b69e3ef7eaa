package agree

import (
	"slices"
)

// rival is another machine that uses the name of a peer (rule 33): the peer itself
// after a reboot, or a copy of it.
type rival struct {
	inc          uint64
	profile      profile
	beat         *Beat // the newest
	first, heard int64
	// twin: it ran while the established machine was answering, so it is a copy.
	twin bool
	// senior: it had started before that machine, so it may be the original.
	senior bool
}

// maxRivals bounds how many are remembered for one name.
const maxRivals = 4

// contested reports whether a message comes from another machine than the one that
// holds the name, and is therefore ignored. If the sender may take the name, it has it
// afterwards.
func (m *Machine) contested(p *peer, in Input) bool {
	beat, _ := in.Msg.(*Beat)
	barred := m.barred(p, beat)
	if in.Incarnation == p.inc && !barred || m.planted(PlantNewestName) {
		return false
	}
	prof := profileOf(in.Msg)
	i := slices.IndexFunc(p.rivals, func(r *rival) bool { return r.inc == in.Incarnation })
	switch {
	case barred:
	case i < 0 && p.profile.machine == 0 && !m.displaces(p, beat):
		return beat == nil && (m.reserved(p) || len(m.retiredStores(p.name)) > 0) // only a heartbeat tells the sender's store
	case prof.machine == p.profile.machine && prof.machine != 0:
		return false // a machine runs one daemon at a time
	case i < 0 && !prof.known():
		// The message does not identify its machine.
		return beat == nil || len(beat.Row) == 0 && p.alive || m.displaces(p, beat)
	}
	if i < 0 {
		p.rivals = append(p.rivals[max(0, len(p.rivals)-maxRivals+1):], &rival{inc: in.Incarnation, profile: prof, first: m.now})
		i = len(p.rivals) - 1
	}
	r := p.rivals[i]
	if beat == nil || r.beat != nil && beat.Sent <= r.beat.Sent {
		return true
	}
	r.beat, r.heard = beat, m.now
	if m.fromRetired(p.name, beat) {
		r.twin = true
		m.tellRetired(beat.Disk)
		m.say("retired "+p.name, "a machine that was replaced uses the name %s: it is ignored; shut it down and erase its state directory", p.name)
		return true
	}
	if !barred && m.outranks(p, r) || !p.alive && m.succeeds(p, r) && m.now >= m.vacantAt(p) {
		m.replace(p, r)
		return false
	}
	if !r.twin && (barred || p.hasEcho && p.echo > r.first) {
		r.twin, r.senior = true, r.inc < p.firstInc && beat.Disk == m.rep.meta.Voters[p.name].Disk
		m.note(true, "a second machine uses the name %s: it is ignored; shut it down, or give it its own name and an empty state directory", p.name)
	}
	if r.twin && !r.senior && !barred {
		m.tellTaken(Member{p.name, r.inc}, p.disk)
	}
	return true
}

// barred reports whether a heartbeat comes from a machine that must not have the name, even if nobody else does.
func (m *Machine) barred(p *peer, b *Beat) bool {
	return b != nil && b.Disk == secondStore || m.fromRetired(p.name, b)
}

// outranks reports whether the rival is the established machine, and this node merely
// heard the other one first.
func (m *Machine) outranks(p *peer, r *rival) bool {
	order := r.beat.Stamped.Compare(p.stamped)
	switch {
	case order > 0 && p.stamped.IsZero() && r.beat.Disk == m.rep.meta.Voters[p.name].Disk && m.rep.meta.Born[p.name].Incarnation != p.inc:
		return true // the holder is empty and was never a member
	case order < 0 || r.beat.Stamped.Less(m.stamped) || m.displaces(p, r.beat):
		return false
	case slices.Contains(m.storedM, Member{p.name, r.inc}):
		return true
	case order == 0: // a copy has the stamp of its original, and started later
		return p.alive && r.inc < p.firstInc && r.heard-r.first > r.profile.takeover
	case slices.Contains(m.promisedM, Member{p.name, p.inc}):
		return m.promised.Less(r.beat.Stamped)
	}
	return p.alive
}

// succeeds reports whether the rival gets the name once its holder is gone. A copy does
// not, because the original may only be partitioned or rebooting, and is the one that the fence
// device controls. Half of a pair that has taken quorum by itself is safer as a member.
func (m *Machine) succeeds(p *peer, r *rival) bool {
	return m.hears(r) && !m.barred(p, r.beat) && !m.displaces(p, r.beat) &&
		(!r.twin || r.senior || !m.meets() && !r.beat.Open.IsZero())
}

func (m *Machine) hears(r *rival) bool { return r.beat != nil && m.now-r.heard < r.profile.deadtime }

// vacantAt is when the lease of the holder of a name, which is silent, has expired.
func (m *Machine) vacantAt(p *peer) int64 {
	if p.released || !m.meets() {
		return -Never
	}
	return p.until
}

// handOver gives the name of a peer that has been silent for its deadtime to a machine
// that waits for it, so that a quick reboot is a restart and not a loss. It reports
// whether there is one.
func (m *Machine) handOver(p *peer) bool {
	for _, r := range slices.Backward(p.rivals) {
		if !m.succeeds(p, r) {
			continue
		}
		if at := m.vacantAt(p); m.now < at {
			m.wake(at)
			return true
		}
		m.replace(p, r)
		m.onBeat(p, r.beat, r.heard)
		return true
	}
	return false
}

func (m *Machine) replace(p *peer, r *rival) {
	p.rivals = slices.DeleteFunc(p.rivals, func(x *rival) bool { return x == r })
	m.newLife(p, r.inc)
	p.profile, p.left, p.firstInc = r.profile, 0, r.inc
}

// twinned reports whether a copy of the peer is being heard.
func (m *Machine) twinned(p *peer) bool {
	return slices.ContainsFunc(p.rivals, func(r *rival) bool { return r.twin && m.hears(r) })
}

// twinWaits reports whether such a copy would get the name after a restart of its daemon.
func (m *Machine) twinWaits(p *peer) bool {
	return slices.ContainsFunc(p.rivals, func(r *rival) bool { return r.twin && m.hears(r) && !m.fromRetired(p.name, r.beat) })
}
