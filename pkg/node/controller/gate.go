package controller

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
)

// gate holds back what may only happen when lost nodes have provably let go:
// starts and promotions anywhere, and the completion of fencing.
//
// One certificate serves one decision: it lets through what was held when it
// was asked for.
type gate struct {
	held   []*pengine.GraphAction // not asked for yet
	asking []*pengine.GraphAction // the outstanding certificate is for these
	// outstanding tells that a certificate has been asked for and has not come;
	// what it was for may have been withdrawn meanwhile.
	outstanding bool
	// parked are fencing operations on members of the view: no lease of theirs
	// runs out, so they wait until the next transition.
	parked []*pengine.GraphAction
	retry  time.Time
	said   bool
	// blocked wait for more than the end of a lease: see [Machine.Unproven].
	blocked []*pengine.GraphAction
	// expired is when the leases of all lost nodes were first proven over in this view,
	// fenced are the nodes fenced in it, and recordAt is when evidence may be recorded next.
	expired, recordAt time.Time
	fenced            []string
	// since is when the lease of a lost node ended, where that was before this view.
	since map[string]time.Time
}

// waits reports whether an action waits for a certificate.
func (g *gate) waits() bool { return len(g.held)+len(g.asking)+len(g.parked)+len(g.blocked) > 0 }

// certifyRetry is how long the gate waits before it asks again.
const certifyRetry = 20 * time.Millisecond

func (m *Machine) hold(a *pengine.GraphAction) {
	g := &m.dc.gate
	g.held = append(g.held, a)
	m.gateTick()
}

func (m *Machine) gateTick() {
	g := &m.dc.gate
	if g.outstanding || len(g.held) == 0 || m.now.Before(g.retry) {
		return
	}
	g.asking, g.held, g.outstanding = g.held, nil, true
	m.do(Certify{m.view.Instance})
}

// withdraw gives up what the gate holds: nothing of it was begun, and the
// transition it belongs to is aborted.
func (m *Machine) withdraw() {
	g := &m.dc.gate
	for _, a := range slices.Concat(g.asking, g.held, g.parked, g.blocked) {
		m.dc.engine.Confirm(a.ID, false)
	}
	g.asking, g.held, g.parked, g.blocked, g.said = nil, nil, nil, nil, false
	m.unwantStrikes()
}

// Certified takes the answer to a Certify: the lost nodes whose lease has
// provably run out.
func (m *Machine) Certified(now time.Time, in ccm.Instance, expired []string) {
	m.now = now
	if m.dc == nil || in != m.view.Instance {
		return
	}
	d := m.dc
	g := &d.gate
	gone := map[string]bool{}
	for _, n := range expired {
		gone[n] = true
	}
	missing := ""
	for _, n := range m.view.Lost {
		if !gone[n] {
			missing = n
		}
	}
	if missing == "" && g.expired.IsZero() {
		g.expired = now
		m.dropReleased()
	}
	for _, n := range m.view.Absent {
		if gone[n] {
			m.dropQuick(n)
		}
	}
	batch, rest := g.asking, g.held
	g.asking, g.held, g.outstanding = nil, nil, false
	m.pass(batch, gone)
	if len(g.held) > 0 && !g.said && missing != "" {
		g.said = true
		m.news("tengine", "waiting with %s: %s is lost and may still hold resources until its lease has run out",
			g.held[0].Key, missing)
	}
	g.held = append(g.held, rest...)
	g.retry = now.Add(certifyRetry)
	m.advance()
}

// pass lets through what may happen when these lost nodes have let go, and holds the
// rest. A node that the membership does not count among the lost has no lease.
func (m *Machine) pass(batch []*pengine.GraphAction, gone map[string]bool) {
	holds := func(n string) bool { return slices.Contains(m.view.Lost, n) && !gone[n] }
	all := !slices.ContainsFunc(m.view.Lost, holds) && !slices.ContainsFunc(m.view.Absent, func(n string) bool { return !gone[n] })
	blocker := m.blocker()
	for _, a := range batch {
		switch node := blocker(a); {
		case all && node != "":
			m.news("tengine", "%s waits: %s may still be running it, and the end of a lease does not prove that it has stopped", cmp.Or(m.dc.deferred[a.ID], m.dc.lateProbes[a.ID], a).Key, node)
			m.dc.gate.blocked = append(m.dc.gate.blocked, a)
		case a.Kind == pengine.CRMEvent && !holds(a.Node) && node == "":
			m.news("tengine", "tengine_stonith_callback: %s let go of everything: its lease has run out; fencing operation (%d) is complete", a.Node, a.ID)
			m.letGo(fencing.Event{Target: a.Node, Action: a.Param("CRM_meta_stonith_action"), Delegate: fencing.Lease, Client: fencingClient, Origin: m.cfg.Self})
			m.dc.engine.Confirm(a.ID, true)
		case a.Kind == pengine.RscOp && all && !m.awaitsUnheard(a):
			m.initiate(a)
		default:
			m.dc.gate.held = append(m.dc.gate.held, a)
		}
	}
}

// NextTick returns when Tick is wanted at the latest, given the time of the
// last event.
func (m *Machine) NextTick() time.Duration {
	next := time.Second
	d := m.dc
	if d == nil {
		return next
	}
	for _, s := range m.strikes {
		if s.queued && m.now.Before(s.begin) {
			next = min(next, s.begin.Sub(m.now))
		}
	}
	if len(d.gate.blocked) > 0 {
		next = min(next, 200*time.Millisecond)
	}
	switch {
	case len(d.gate.held) > 0:
		return min(next, certifyRetry)
	case d.engine != nil && d.wanted != "":
		return min(next, detachAfter/5)
	case d.wanted != "" && d.engine == nil && !d.peRunning:
		return min(next, 50*time.Millisecond)
	case len(d.changed) > 0:
		return min(next, max(50*time.Millisecond, d.pause))
	}
	return next
}
