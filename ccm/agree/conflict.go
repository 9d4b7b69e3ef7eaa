package agree

import (
	"bytes"
	"cmp"
	"slices"
)

// Ranker is an [App] whose state has a version: when both halves of a pair have
// changed it alone, the higher one is kept (bytes compare).
type Ranker interface{ Rank() []byte }

// Keeper is an [App] that tells a state worth keeping from an empty one.
type Keeper interface{ Empty(snapshot []byte) bool }

func (m *Machine) empty(snapshot []byte) bool {
	keeper, ok := m.rep.app.(Keeper)
	return ok && keeper.Empty(snapshot)
}

// Conflict is a state that lost against the one of the other half.
type Conflict struct {
	// Stamped is the last ballot that had it.
	Stamped Ballot
	// Edits is how many changes it has that the other one lacks.
	Edits uint64
	Snapshot
}

// bestOfAlone chooses between the states of halves that went on alone: the higher
// rank, then one that has changed something before one that has not, then the higher
// stamp. A store that was made anew has changes and a low rank. best has the highest
// stamp of all promisers.
func (m *Machine) bestOfAlone(best string) string {
	r := m.round
	if r.promises[best].Alone.IsZero() {
		return best
	}
	for _, x := range r.members {
		a, b := r.promises[best], r.promises[x.Name]
		if b.Alone.IsZero() && b.Edits == 0 || b.Stamped.IsZero() || b.Alone == a.Alone || b.Stamped.predates(r.ballot) {
			continue
		}
		changed := func(p *Promise) int { return min(1, int(min(p.Edits, 1))) }
		if cmp.Or(bytes.Compare(b.Rank, a.Rank), cmp.Compare(changed(b), changed(a)), b.Stamped.Compare(a.Stamped)) > 0 {
			best = x.Name
		}
	}
	// The newest of that half.
	for _, x := range r.members {
		a, b := r.promises[best], r.promises[x.Name]
		if b.Alone == a.Alone && cmp.Or(b.Stamped.Compare(a.Stamped), cmp.Compare(b.Seq, a.Seq)) > 0 {
			best = x.Name
		}
	}
	return best
}

// foundedAnew reports whether another state was created by empty nodes, so that its ballots say
// nothing about this node's state. The halves of a pair go by their rank instead.
func (m *Machine) foundedAnew(other *Meta) bool {
	own := m.rep.meta.Voters
	return !m.rep.diverged && !m.stamped.IsZero() && m.cfg.Quorum.Meets(own) && !own.shareStore(other.Voters) && !m.superseded()
}

// declines reports whether this node keeps its state against an empty one that was founded anew
// (rule 19). No view opens then, so only a node from which the cluster can be recovered does that.
func (m *Machine) declines(s *Snapshot) bool {
	if !m.foundedAnew(&s.Meta) || m.unfitToRecover() != nil || !m.empty(s.App) || m.empty(m.rep.app.Snapshot()) {
		m.declined = nil
		return false
	}
	if m.declined == nil {
		m.note(true, "the other nodes have founded an empty cluster, and this node keeps its configuration; to give it to them, run here: quorate recover")
	}
	m.declined = s.Meta.Voters.clone()
	return true
}

// keepConflict hands out this node's state before it is replaced by other, if it has
// changes that the other lacks. alone is the other's [Meta].Alone before this round.
func (m *Machine) keepConflict(alone Ballot, other *Meta) {
	own := &m.rep.meta
	if m.superseded() && !own.Voters.shareStore(other.Voters) && m.empty(m.rep.app.Snapshot()) {
		return // a survivor has declined this state, and nothing in it is worth a report
	}
	if m.foundedAnew(other) {
		m.out.Write.Conflict = &Conflict{Stamped: m.stamped, Edits: m.rep.seq, Snapshot: m.rep.snapshot()}
		m.note(true, "the other nodes have none of the stores that this node knows, and may have founded the cluster anew: their configuration is used, this node's is kept beside its store")
		return
	}
	if m.rep.diverged || m.cfg.Quorum.Meets(own.Voters) && !m.superseded() { // what a majority lacks was never acknowledged, unless it was recovered
		return
	}
	edits, sure := own.lacking(other)
	if !sure && own.Alone != alone {
		edits = max(edits, m.rep.edits())
	}
	if edits == 0 {
		return
	}
	m.out.Write.Conflict = &Conflict{Stamped: m.stamped, Edits: edits, Snapshot: m.rep.snapshot()}
	since := own.Alone
	if since.IsZero() { // the cut was over before this node saw it
		since = m.stamped
	}
	m.note(true, "%d changes were made here while this node was alone (since view %v) that the other half lacks: the other half's configuration is used, this node's is kept beside its store", edits, since)
}

// shareStore reports whether both record the same store for a voter. A state that empty nodes
// have created shares none with an earlier one, and lacks even its committed changes.
func (v Voters) shareStore(other Voters) bool {
	for name, voter := range v {
		if voter.Disk != "" && voter.Disk == other[name].Disk {
			return true
		}
	}
	return false
}

// lacking is how many of the remembered requests the other state has not carried out. It
// is not sure if the other one remembers too little.
func (m *Meta) lacking(other *Meta) (n uint64, sure bool) {
	oldest := uint64(0)
	if len(other.Requests) >= requestWindow {
		oldest = other.Requests[0].Seq
	}
	for _, r := range slices.Backward(m.Requests) {
		if r.Seq < oldest {
			return n, false
		}
		if _, ok := other.answered(r.ID); !ok {
			n++
		}
	}
	return n, true
}

// edits is how many changes of this state the other half of a pair may lack.
func (r *replica) edits() uint64 {
	if r.meta.Alone.IsZero() {
		return r.seq - r.shared
	}
	return r.meta.Edits
}
