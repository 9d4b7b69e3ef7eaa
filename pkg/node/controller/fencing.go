package controller

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
)

// Errors of [Machine.ConfirmDown].
var (
	// ErrNotDC indicates that only the DC can do this, and that this node is not it
	// or that its members are still joining.
	ErrNotDC = errors.New("only the DC can take this, and this node is not the DC or not ready")
	// ErrNoNode indicates a node that the cluster does not know.
	ErrNoNode = errors.New("the cluster knows no such node")
	// ErrMember indicates a node that is there.
	ErrMember = errors.New("it is a member of the cluster, and alive")
)

// fencingClient is the name under which the cluster itself fences.
const fencingClient = "crmd"

// Fencing returns what this node knows of fencing, the newest first. The caller must
// not change it.
func (m *Machine) Fencing() []fencing.Event { return m.fences.Events }

// ForgetFencing drops the fencing operations that ended of a node, "" for all. Only
// on the DC.
func (m *Machine) ForgetFencing(now time.Time, node string) error {
	m.now = now
	if m.dc == nil || len(m.dc.waiting) > 0 {
		return ErrNotDC
	}
	if m.fences.Forget(node) {
		m.tellFencing()
	}
	return nil
}

// ConfirmDown takes the word of an administrator that a lost node is down, so that it
// need not be fenced. That holds for this death: once the node has been a member
// again, it takes another word. What starts in its place waits for its lease all the
// same, so that a wrong word makes no second owner where the lease tells. client is
// the program by which he gave it, on the node origin. Only on the DC.
func (m *Machine) ConfirmDown(now time.Time, node, client, origin string) error {
	m.now = now
	d := m.dc
	if d == nil || len(d.waiting) > 0 {
		return ErrNotDC
	}
	wanted := func(a *pengine.GraphAction) bool { return a.Node == node }
	switch {
	case m.view.Has(node):
		return fmt.Errorf("%s: %w", node, ErrMember)
	case d.byName(node) == nil && !slices.ContainsFunc(d.gate.parked, wanted):
		return fmt.Errorf("%s: %w", node, ErrNoNode)
	}
	m.warn("tengine", "%s of %s: an administrator confirms that %s is down: it counts as fenced", client, origin, node)
	m.letGo(fencing.Event{Target: node, Action: "off", Delegate: fencing.Human, Client: client, Origin: origin})
	m.settleFencing(node)
	return nil
}

// settleFencing ends the fencing operations on a node, whatever they wait for: it is
// fenced.
func (m *Machine) settleFencing(node string) {
	m.evidenceTick()
	if !m.settle(func(a *pengine.GraphAction) bool { return a.Node == node }) {
		m.want(node + " is fenced")
	}
	m.advance()
}

// settle ends the fencing operations that are meant, and reports whether there are any.
func (m *Machine) settle(meant func(*pengine.GraphAction) bool) (found bool) {
	d := m.dc
	for _, list := range []*[]*pengine.GraphAction{&d.gate.asking, &d.gate.held, &d.gate.parked, &d.gate.blocked} {
		*list = slices.DeleteFunc(*list, func(a *pengine.GraphAction) bool {
			if !isFencing(a) || !meant(a) {
				return false
			}
			found = true
			d.engine.Confirm(a.ID, true)
			return true
		})
	}
	return found
}

// fence carries out a fencing operation: by devices where some can, else by the lease
// of a lost node, which has provably run out at some time, else by the word of an
// administrator.
func (m *Machine) fence(a *pengine.GraphAction) {
	action := a.Param("CRM_meta_stonith_action")
	if m.fences.IsDown(a.Node) && !m.view.Has(a.Node) { // known since the graph was asked for
		m.dc.engine.Confirm(a.ID, true)
		return
	}
	if m.byDevices(a, action) {
		return
	}
	if m.yields(a.Node) {
		m.news("tengine", "%s is lost and is not fenced, because this node is leaving", a.Node)
		m.dc.gate.parked = append(m.dc.gate.parked, a)
		m.leave() // the transition would wait for the fencing
		return
	}
	can := "no fence device can reach it"
	switch s := m.strikes[a.Node]; {
	case s != nil:
		can = "the fence devices have failed: " + strings.Join(s.failures, "; ")
	case m.declaredGone(a.Node):
		can = "it was declared gone, so no device is called"
	case m.unseen(a.Node):
		can = "it has not been seen since the cluster started, so it is not shot"
	}
	why := ""
	switch {
	case m.view.Has(a.Node) && action == "on":
		why = fmt.Sprintf("%s is to be unfenced, and %s", a.Node, can)
	case m.view.Has(a.Node):
		why = fmt.Sprintf("%s is a member of the cluster, and %s; what depends on it waits: stop what failed there by hand and clean it up, or power %s off and confirm that with: %s", a.Node, can, a.Node, ConfirmCommand(a.Node))
	case m.dc.byName(a.Node) == nil:
		why = fmt.Sprintf("%s is no cluster node, so it has no lease that could run out, and %s; once it is off, confirm that with: %s", a.Node, can, ConfirmCommand(a.Node))
	case m.view.Apart:
		why = fmt.Sprintf("%s is lost, but the quorum rule lets it go on by itself (twonodes), so that its silence proves nothing, and %s; once it is off, confirm that with: %s", a.Node, can, ConfirmCommand(a.Node))
	case m.unbounded(a.Node):
		why = fmt.Sprintf("%s is lost and may run resources that have no deadline, and %s; once it is off, confirm that with: %s", a.Node, can, ConfirmCommand(a.Node))
	}
	if why != "" {
		m.warn("tengine", "fencing of %s (%s, action %d) waits: %s", a.Node, action, a.ID, why)
		m.pending(a.Node, action, why)
		m.dc.gate.parked = append(m.dc.gate.parked, a)
		return
	}
	m.news("tengine", "te_fence_node: Executing %s fencing operation (%d) on %s: %s, so it completes when the lease of %s has provably run out", action, a.ID, a.Node, can, a.Node)
	m.pending(a.Node, action, fmt.Sprintf("%s; the lease of %s has not provably run out yet", can, a.Node))
	m.hold(a)
}

// pending notes what a fencing operation waits for.
func (m *Machine) pending(node, action, why string) {
	e := fencing.Event{Target: node, Action: action, Status: fencing.Pending, Client: fencingClient, Origin: m.cfg.Self, Reason: why}
	if old, ok := m.fences.Waiting(node); !ok || old != e {
		m.fences.Add(e)
		m.tellFencing()
	}
}

// letGo notes that a node certainly runs nothing, and what made sure of that.
func (m *Machine) letGo(e fencing.Event) {
	e.Status, e.Completed = fencing.Success, m.now.Unix()
	delete(m.strikes, e.Target)
	m.fences.Add(e)
	m.fences.SetFenced(e.Target, m.view.Instance.Number)
	m.dc.gate.fenced = append(m.dc.gate.fenced, e.Target)
	if n := m.dc.byName(e.Target); n != nil {
		n.leaving = true
		n.hist, n.unreleased = newHistory(), nil
		m.touched(n)
	}
	m.tellFencing()
	m.do(Fenced{e})
}

// unwait forgets the fencing operations that a new graph does not want any more.
func (m *Machine) unwait(g *pengine.Graph) {
	wanted := map[string]bool{}
	for _, a := range g.Actions {
		if a.Kind == pengine.CRMEvent && a.Operation == "stonith" {
			wanted[a.Node] = true
		}
	}
	news := false
	for _, e := range m.fences.Events {
		if e.Status == fencing.Pending && !wanted[e.Target] && m.strikes[e.Target] == nil {
			m.fences.Settle(e.Target)
			news = true
		}
	}
	if news {
		m.tellFencing()
	}
}

// tellFencing has the members know what the DC knows of fencing, so that the next DC
// does. While they join, the DC hears first what they know.
func (m *Machine) tellFencing() {
	for _, mem := range m.view.Members {
		if mem.Name != m.cfg.Self && len(m.dc.waiting) == 0 {
			m.send(mem.Name, &message{Kind: msgFencing, Fencing: m.fences.Clone()})
		}
	}
	m.do(StatusChanged{})
}

// mergedFencing is what the DC does when all members have told what they know: lost
// nodes that left in order, or were fenced, are not fenced again.
func (m *Machine) mergedFencing() {
	m.doubt(m.view)
	for _, n := range m.dc.nodes {
		if !n.member && m.isDown(n.uname) && !n.leaving {
			n.leaving = true
			n.dirty()
		}
	}
	for _, mem := range m.view.Members {
		m.readmit(mem.Name)
	}
	m.dropReleased()
}

// takeFencing believes what the DC knows of fencing.
func (m *Machine) takeFencing(h *fencing.History) {
	if h != nil && m.dc == nil {
		m.fences = *h
		m.do(StatusChanged{})
	}
}

// reaction is the option fence-reaction: stop, panic or "".
func (m *Machine) reaction() string {
	if r := m.option("fence-reaction"); r == "stop" || r == "panic" {
		return r
	}
	return ""
}

// outlived does what the option fence-reaction says on a node that learns of its own
// fencing, which only a wrong word of an administrator can have been. Without the
// option what runs twice is mended like anything that does.
func (m *Machine) outlived() {
	reaction := m.reaction()
	if m.left || reaction == "" || !m.fences.Outlived(m.cfg.Self, m.lives[m.cfg.Self]) {
		return
	}
	m.warn("crmd", "an administrator had confirmed that this node is down, and what it ran may run elsewhere: it stops everything and leaves (fence-reaction=%s)", reaction)
	if reaction == "panic" {
		m.do(Reset{})
	}
	m.leave()
}

// endEvidence forgets that a node was down if a disk remembers a later membership of it. Other nodes of
// that membership do not count as seen, or half of a pair would fence its peer when it boots in a partition.
func (m *Machine) endEvidence(v ccm.View) {
	seen := map[string]uint64{}
	for node := range m.fences.Down {
		seen[node] = v.LastView[node]
	}
	m.fences.Merge(&fencing.History{Seen: seen})
}

// installed takes the members of a view with quorum. One whose daemon was confirmed
// to be down and has lived on shows that the word was wrong.
func (m *Machine) installed(v ccm.View) {
	names := make([]string, len(v.Members))
	for i, x := range v.Members {
		names[i] = x.Name
		if m.fences.IsDown(x.Name) && x.Incarnation != 0 && x.Incarnation == m.lives[x.Name] && !m.survivesFencing(x.Name) && m.fences.Refute(x.Name, x.Incarnation, x.Name+" was not down: the same life of its daemon is back") && v.DC == m.cfg.Self {
			m.warn("tengine", "%s was confirmed to be down, but it was not: the same life of its daemon is back; what it runs may run elsewhere too, which is mended now", x.Name)
		}
		m.noteLife(x, v.Machines[x.Name])
	}
	if !v.Apart {
		m.peerDelay, m.knowsShares, m.common = 0, true, nil
	}
	m.doubt(v)
	m.endEvidence(v)
	m.fences.Installed(v.Instance.Number, names)
	m.fallen(v)
}

// ConfirmCommand is the remedy for a takeover that waits. crm_mon shows it too, so it names the classic command as well.
func ConfirmCommand(node string) string {
	return fmt.Sprintf("quorate fence confirm %[1]s (or stonith_admin --confirm %[1]s)", node)
}
