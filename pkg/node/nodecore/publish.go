package nodecore

import (
	"log/slog"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// publisher keeps this node's terms in the replicated state. A shorter deadline is in
// force before it is proposed, and a longer one only after it is committed.
type publisher struct {
	inForce exclusion.Terms
	// committed are the last terms known to be in the state. current tells that they were
	// published since this node joined: the DC may have expired earlier ones.
	committed exclusion.Terms
	current   bool
	sent      *exclusion.Terms // on their way
	acked     bool
	serial    uint64
	dirty     bool // other terms may be wanted
	// guardMissing is published, because only this node can see it.
	guardMissing bool
	retryAt      time.Time
	guardErr     error

	// starting are the commands that may activate a resource and have no result, by
	// transition key; deferred are those of them that wait for a publication.
	starting map[string]lrmcore.Op
	deferred []controller.Execute
}

// publishRetry is the pause after a publication that has failed.
const publishRetry = 200 * time.Millisecond

// takeTerms hands newly published terms to the controller.
func (n *Node) takeTerms() {
	if terms := n.state.terms.Load(); terms != n.terms {
		n.terms, n.pub.dirty = terms, true
		n.Controller.Exclusion(n.rules, n.effectiveTerms())
		n.noteLeavers(n.view)
	}
}

// rejoined takes a view with quorum.
func (n *Node) rejoined(v ccm.View, now time.Time) {
	p := &n.pub
	i := slices.IndexFunc(v.Members, func(m ccm.Member) bool { return m.Name == n.self })
	if i >= 0 && v.Members[i].BornOn != n.joined {
		n.joined, n.joinedAt, p.current = v.Members[i].BornOn, now, false
	}
	if p.sent != nil { // the outcome of a change may be lost with a view
		p.current, p.sent = false, nil
	}
	p.dirty, p.retryAt = true, time.Time{}
	n.noteLeavers(v)
}

// exclusive lists the primitives that are here, or are about to be, in a role that
// another node could take over.
func (n *Node) exclusive() (ids []string) {
	add := func(resource string, promoted bool) {
		if id := cib.BaseID(resource); n.rules.Resources[id].Exclusive(promoted) {
			ids = append(ids, id)
		}
	}
	for _, l := range n.host.Held() {
		add(l.Op.Resource, l.Promoted)
	}
	for _, op := range n.pub.starting {
		add(op.Resource, op.Name == "promote")
	}
	slices.Sort(ids)
	return ids
}

// outlook is the situation with what the other members have announced.
func (n *Node) outlook() exclusion.Situation {
	s := n.situation()
	s.Unhurried = !n.departure.released && n.state.quorumLeaves(n.view, n.host.QuorumWithout)
	return s
}

// wanted returns the terms that this node should have now.
func (n *Node) wanted() exclusion.Terms {
	s := n.outlook()
	t := n.rules.Want(s, n.exclusive)
	t.Leaving, t.Left = n.departure.asked || n.departure.released, n.departure.released
	t.Unhurried, t.Ready = s.Unhurried, s.Unhurried && n.pub.committed.Unhurried
	if t.Unguarded = n.unguarded(); t.Unguarded == "" && n.pub.guardMissing {
		t.Unguarded = n.self + " has no guard to stop its resources if its daemon dies; see its log"
	}
	for _, f := range n.warnings() {
		t.Warnings = append(t.Warnings, f.Text)
	}
	if t.Left {
		t.Mode = ""
		n.keepUnmanaged(&t)
	}
	t.Runs = n.definitions(t)
	return t
}

// definitions returns [exclusion.Terms.Runs]. It is unknown for a primitive whose instances differ.
func (n *Node) definitions(t exclusion.Terms) map[string]exclusion.Fingerprint {
	if len(t.Holds)+len(t.ByStop) == 0 {
		return nil
	}
	runs := map[string]exclusion.Fingerprint{}
	add := func(op *lrmcore.Op) {
		id := cib.BaseID(op.Resource)
		if t.Holds[id] == 0 && !t.ByStop[id] {
			return
		}
		own := exclusion.FingerprintOf(exclusion.Agent{Class: op.Class, Provider: op.Provider, Type: op.Type}, pengine.OpDigest(op.Params, false))
		if other, twice := runs[id]; twice && other != own {
			own = ""
		}
		runs[id] = own
	}
	for _, l := range n.host.Held() {
		add(&l.Op)
	}
	for _, op := range n.pub.starting {
		add(&op)
	}
	return runs
}

// publish takes the next step towards the wanted terms.
func (n *Node) publish() {
	p := &n.pub
	if !p.dirty && p.sent == nil {
		return
	}
	now, stored := n.host.Now(), n.state.Terms()[n.self]
	if !n.view.Quorum || !n.host.Lease().Valid {
		n.refuse("this node has no lease", func(controller.Execute) bool { return true })
		return
	}
	if n.noticeIntervention(time.Time{}) { // under longer deadlines, nothing would stop what the guard has killed
		n.host.Later(n.CheckLease)
	}
	if p.sent != nil {
		if !p.acked || stored.Serial < p.sent.Serial {
			return
		}
		if p.current = stored.Serial == p.sent.Serial && stored.Same(*p.sent); p.current {
			p.committed = *p.sent
			n.instruct(p.committed)
			n.admit(n.covered)
		}
		p.sent, p.dirty = nil, true
	}
	if now.Before(p.retryAt) {
		return
	}
	want := n.wanted()
	unsaid := want.Same(exclusion.Terms{}) && p.serial <= stored.Serial
	// Half of a pair has nobody to tell, and its change would conflict with the other's.
	// A node that a pair has just admitted must publish: once that change is settled, the pair relies on its terms.
	if n.view.Apart && len(n.view.Members) == 1 || stored.Same(want) && (unsaid || p.current && stored.Serial == p.committed.Serial) {
		want.Serial = stored.Serial
		p.committed, p.current, p.dirty = want, true, !n.instruct(want)
		n.admit(func(*lrmcore.Op) bool { return true })
		return
	}
	if !n.instruct(exclusion.Stricter(p.inForce, want)) {
		p.retryAt = now.Add(publishRetry)
		n.admit(func(op *lrmcore.Op) bool { return op.Name != "migrate_to" }) // they fail, and the DC chooses another node
		if want = n.unchanged(stored); want.Unguarded == stored.Unguarded && stored.Incarnation == n.cfg.Incarnation {
			return
		}
	}
	p.serial = max(p.serial, stored.Serial) + 1
	want.Serial, want.Incarnation, want.View = p.serial, n.cfg.Incarnation, n.view.Instance.Number
	p.sent, p.acked = &want, false
	n.Edits.Edit(now, n.host.NewID(), publication{Node: n.self, Terms: want}.encode(), func(code int, text string) {
		n.host.Later(func() { n.published(&want, code, text) })
	})
}

// unchanged returns terms that keep the stored deadlines, and tell the other members why.
func (n *Node) unchanged(stored exclusion.Terms) exclusion.Terms {
	if stored.Incarnation != n.cfg.Incarnation {
		stored = exclusion.Terms{Mode: stored.Mode, Holds: stored.Holds, ByStop: stored.ByStop}
	}
	stored.Unguarded = n.unguarded()
	return stored
}

// published takes the outcome of a publication.
func (n *Node) published(terms *exclusion.Terms, code int, text string) {
	p := &n.pub
	if p.sent != terms {
		return
	}
	if p.acked = code == 0; !p.acked {
		n.logf(slog.LevelDebug, "crmd", "the deadlines of this node are not published yet: %s", text)
		p.sent, p.current, p.dirty, p.retryAt = nil, false, true, n.host.Now().Add(publishRetry)
	}
}
