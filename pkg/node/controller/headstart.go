package controller

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// headStart is the parameter by which the policy engine says how much later a node is to
// be fenced, in seconds: the one that runs more (priority-fencing-delay).
const headStart = "CRM_meta_priority_fencing_delay"

// remember keeps what the nodes ran before a view changes, for the priorities of those
// that it loses, and for shutdown locks: status is gathered anew in each view.
func (m *Machine) remember() {
	switch {
	case !m.weighsNodes() && !m.locking():
		m.before = nil
	case m.dc != nil && len(m.dc.waiting) == 0:
		m.before = m.dc.elements()
	case m.dc == nil && m.view.Quorum && len(m.shownNodes()) > 0:
		m.before = nil
		for _, e := range m.shown {
			m.before = append(m.before, e)
		}
		if len(m.view.Members) == 2 {
			m.common = m.before
		}
	}
}

// headStarts has the policy engine weigh what lost nodes ran, and writes the delays into
// the graph.
func headStarts(e Schedule, g *pengine.Graph) {
	if len(e.Before) == 0 {
		return
	}
	status := e.Root.First("status")
	nodes := slices.Clone(status.Children)
	for i, n := range nodes {
		k := slices.IndexFunc(e.Before, func(b *cib.Element) bool { return b.Get("uname") == n.Get("uname") })
		if k >= 0 && n.Get("in_ccm") == "false" {
			nodes[i] = n.WithChildren(e.Before[k].Children...)
		}
	}
	sections := slices.Clone(e.Root.Children)
	sections[slices.Index(sections, status)] = status.WithChildren(nodes...)
	res, err := pengine.Schedule(e.Root.WithChildren(sections...), e.At, pengine.Options{LocalOnly: true})
	if err != nil {
		return // nobody has a head start
	}
	for _, a := range g.Actions {
		for _, b := range res.Graph.Actions {
			if isFencing(a) && isFencing(b) && a.Node == b.Node {
				setHeadStart(a, b.Param(headStart))
			}
		}
	}
}

func setHeadStart(a *pengine.GraphAction, seconds string) {
	a.Params = append(slices.DeleteFunc(slices.Clone(a.Params), func(p pengine.Param) bool { return p.Name == headStart }), pengine.Param{Name: headStart, Value: seconds})
}

// headStartOf returns the delay of a fencing operation. Half of a pair keeps it until its peer is back,
// because a new daemon does not know what that one ran.
func (m *Machine) headStartOf(a *pengine.GraphAction) time.Duration {
	delay := metaMS(a, headStart, 0) * 1000
	if !m.view.Apart || m.view.Has(a.Node) {
		return delay
	}
	full := m.lead(a.Node, a.Param("CRM_meta_stonith_action"))
	if !m.knowsShares { // it has started with nothing, so whatever runs is on the peer
		delay = full
	}
	m.peerDelay = min(max(m.peerDelay, delay), full)
	return m.keepLead(m.peerDelay, a)
}
