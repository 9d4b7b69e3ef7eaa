package controller

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
)

// Errors of [Machine.Fence].
var (
	// ErrNoDevice indicates a node that no fence device can reach.
	ErrNoDevice = errors.New("no fence device is configured that can reach it")
	// ErrBusy indicates a node to which a device is doing something else.
	ErrBusy = errors.New("something else is under way, wait for its end")
)

// byDevices has a node fenced by devices, if one can and it makes sense, and reports
// whether the operation waits for them.
func (m *Machine) byDevices(a *pengine.GraphAction, action string) bool {
	s := m.strikes[a.Node]
	opposite := s != nil && (s.action == "on") != (action == "on")
	if opposite && s.key == "" && s.done.IsZero() {
		delete(m.strikes, a.Node)
		s = nil
	}
	if m.yields(a.Node) && (s == nil || s.key == "" && !s.firm && s.done.IsZero()) {
		delete(m.strikes, a.Node)
		return false
	}
	switch {
	case s != nil: // the opposite, if under way, has to end first
		if s.wanted = !opposite; s.queued {
			m.order(s)
		}
	case m.dc.devices == nil || m.unseen(a.Node) || m.declaredGone(a.Node):
		return false
	default:
		s = &strike{target: a.Node, action: action, client: fencingClient, origin: m.cfg.Self, limit: m.dc.devices.Attempts, cause: a, wanted: true}
		if !m.strike(s, m.dc.devices.Orders(a.Node, action), max(m.headStartOf(a), m.reprieve(a.Node))) {
			return false
		}
	}
	if s.failed() && m.provable(s.target) {
		return false // the lease will tell
	}
	m.dc.gate.parked = append(m.dc.gate.parked, a)
	m.pending(s.target, s.action, s.waits(m))
	return true
}

// yields reports whether this node is the leaving half of a pair, and has lost the other. It takes
// nothing over, so fencing that one could only leave both without a node.
func (m *Machine) yields(node string) bool {
	return m.leaving && m.view.Apart && slices.Contains(m.view.Lost, node)
}

// givesWay reports whether this half of a pair puts off fencing the other, because it is to be fenced itself
// and could take nothing over. Both would wait equally long, so their delays still keep them apart.
func (m *Machine) givesWay(s *strike) bool {
	if !m.view.Apart || !m.dc.fencesSelf || s.firm || s.attempts > 0 || s.action == "on" || m.dc.devices == nil {
		return false
	}
	var longest time.Duration
	for _, node := range []string{m.cfg.Self, s.target} {
		for _, step := range m.dc.devices.Orders(node, s.action) {
			longest = max(longest, step[0].Most+step[0].Timeout)
		}
	}
	return m.now.Before(s.begin.Add(longest + m.lead(s.target, s.action) + m.cfg.Deadtime))
}

// unseen reports whether a lost node has not been a member since the cluster started.
// It is not shot: it may be about to start, and where two halves may both have a
// quorum, each would shoot the other at every start behind a cut cable. Where quorums
// intersect, it is fenced all the same if only that can show that its services have stopped.
func (m *Machine) unseen(node string) bool {
	if m.fences.Seen[node] == 0 && m.dc.byName(node) != nil && !m.view.Has(node) && !slices.Contains(m.view.Lost, node) {
		return true // only a name in the configuration, which a device may take for a member's
	}
	return slices.Contains(m.view.Lost, node) && m.fences.Seen[node] == 0 && (m.view.Apart || !m.unbounded(node))
}

// declaredGone reports whether a recovery has taken a node's vote. Its confirmation follows, and a
// reboot would switch it on, so that such nodes could form their old majority.
func (m *Machine) declaredGone(node string) bool {
	return !m.view.Has(node) && !slices.Contains(m.view.Lost, node) && m.view.Instance.RecoveredSince(m.fences.Seen[node])
}

// provable reports whether the lease of a lost node will tell that it runs nothing.
func (m *Machine) provable(node string) bool {
	return !m.view.Apart && !m.view.Has(node) && m.dc.byName(node) != nil && !m.unbounded(node)
}

// spare forgets the strikes that a new graph does not want any more, and which no device
// has begun. What a failed one has switched off is switched on again.
func (m *Machine) spare(g *pengine.Graph) {
	for _, target := range slices.Sorted(maps.Keys(m.strikes)) {
		wants := func(a *pengine.GraphAction) bool { return isFencing(a) && a.Node == target }
		if s := m.strikes[target]; s != nil && s.key == "" && !s.firm && !slices.ContainsFunc(g.Actions, wants) && !m.switchOnAgain(s) {
			delete(m.strikes, target)
		}
	}
}

// unwantStrikes notes that the transition which wanted them is given up.
func (m *Machine) unwantStrikes() {
	for _, s := range m.strikes {
		s.wanted = false
	}
}

// Fence has a node fenced by devices because somebody has asked for it: client, a
// program on the node origin. Its end is an event of the history. Only on the DC.
func (m *Machine) Fence(now time.Time, node, action, client, origin string, steps [][]fencing.Order) error {
	m.now = now
	switch {
	case m.dc == nil || len(m.dc.waiting) > 0:
		return ErrNotDC
	case m.dc.byName(node) == nil:
		return fmt.Errorf("%s: %w", node, ErrNoNode)
	case len(steps) == 0:
		return fmt.Errorf("%s: %w", node, ErrNoDevice)
	}
	s := m.strikes[node]
	if s != nil && s.key != "" && s.action != action {
		return fmt.Errorf("%s: %w: %s", node, ErrBusy, s.waits(m))
	}
	m.warn("stonith-ng", "%s of %s wants %s of %s", client, origin, action, node)
	if action != "on" { // the members must not count on the node's vote meanwhile
		m.fences.Add(fencing.Event{Target: node, Action: action, Status: fencing.Pending, Client: client, Origin: origin, Reason: "it was requested, and the fence devices have not finished"})
		m.tellFencing()
	}
	if s != nil && s.key != "" {
		s.client, s.origin, s.firm = client, origin, true // it is under way
		s.take(s.steps)
		m.send(s.at, &message{Kind: msgFence, TransitionKey: s.key, Order: &s.steps[0][0]}) // who does it knows for whom
		return nil
	}
	m.strike(&strike{target: node, action: action, client: client, origin: origin}, steps, 0)
	return nil
}
