package controller

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
)

// The halves of a pair must agree on which of them waits before it fences, or they fence each other.
// The DC goes on with a transition after the link has broken, so both judge by the last status that the
// member has received, which it confirms to the DC.

// unconfirmedMax bounds the statuses that the DC keeps for a member that does not answer.
const unconfirmedMax = 32

// pairDelay is the lead of one half of a pair if the configuration gives neither any. It is longer
// than common devices take to switch off.
const pairDelay = 10 * time.Second

func (m *Machine) priorityDelay() time.Duration { return m.interval("priority-fencing-delay", 0) }

// weighsNodes reports whether what a lost node ran can delay its fencing.
func (m *Machine) weighsNodes() bool {
	fences, err := cib.ParseBool(m.option("stonith-enabled")) // unset is true
	return m.priorityDelay() > 0 || len(m.view.Members)+len(m.view.Lost) == 2 && (fences || err != nil)
}

// lead is how long half of a pair waits before it fences its peer, if the peer is to survive.
func (m *Machine) lead(peer, action string) time.Duration {
	if delay := m.priorityDelay(); delay > 0 || m.dc == nil || m.dc.devices == nil {
		return delay
	}
	own, other := m.dc.devices.Orders(m.cfg.Self, action), m.dc.devices.Orders(peer, action)
	if len(own) == 0 || devicesDecide(own, other) {
		return 0
	}
	return pairDelay
}

// split is what half of a pair needs to decide whether it waits before fencing the other.
type split struct {
	self, peer string
	common     []*cib.Element // the node_state elements that both halves have seen last
	delay      time.Duration  // priority-fencing-delay
}

// followPriorityDelay begins or ends the confirmations. They begin with a status message, even if nothing has changed.
func (m *Machine) followPriorityDelay() {
	switch d, wanted := m.dc, len(m.view.Members) == 2 && m.weighsNodes(); {
	case wanted && d.unconfirmed == nil:
		d.unconfirmed, d.changed[m.cfg.Self] = map[uint64][]*cib.Element{}, true
	case !wanted && d.unconfirmed != nil:
		d.unconfirmed, m.common = nil, nil
	}
}

// askToConfirm has the member of a pair confirm a status message.
func (m *Machine) askToConfirm(msg *message) {
	if m.dc.unconfirmed == nil {
		return
	}
	msg.Confirm, m.dc.unconfirmed[msg.Serial] = true, m.dc.elements()
	delete(m.dc.unconfirmed, msg.Serial-unconfirmedMax)
}

// statusSeen takes the member's confirmation of a status message.
func (m *Machine) statusSeen(serial uint64) {
	if status := m.dc.unconfirmed[serial]; status != nil {
		m.common = status
	}
	maps.DeleteFunc(m.dc.unconfirmed, func(sent uint64, _ []*cib.Element) bool { return sent <= serial })
}

// splitOfPair returns nil unless this node is half of a pair. For priority-fencing-delay it must also
// know what the other has seen.
func (m *Machine) splitOfPair() *split {
	delay := m.priorityDelay()
	if !m.view.Apart || len(m.view.Lost) != 1 || m.common == nil && delay > 0 {
		return nil
	}
	return &split{self: m.cfg.Self, peer: m.view.Lost[0], common: m.common, delay: delay}
}

// headStart writes the delay of the peer's fencing into the graph. Between nodes of equal weight, as in
// the middle of a move, the names decide, unless the delays of the first devices do.
func (s *split) headStart(e Schedule, d Decision) {
	status := e.Root.First("status")
	others := slices.DeleteFunc(slices.Clone(status.Children), func(n *cib.Element) bool { return n.Name == "node_state" })
	res, err := pengine.Schedule(e.Root.WithReplaced(status, status.WithChildren(append(others, s.common...)...)), e.At, pengine.Options{LocalOnly: true})
	if err != nil {
		return
	}
	heavier := slices.Compare(s.weight(res, s.peer), s.weight(res, s.self))
	for _, a := range d.Graph.Actions {
		if !isFencing(a) || a.Node != s.peer {
			continue
		}
		var delay time.Duration
		action := a.Param("CRM_meta_stonith_action")
		if heavier > 0 || heavier == 0 && s.peer < s.self && !devicesDecide(d.Devices.Orders(s.self, action), d.Devices.Orders(s.peer, action)) {
			delay = cmp.Or(s.delay, pairDelay) // [Machine.headStartOf] drops the default where it is not needed
		}
		setHeadStart(a, strconv.Itoa(int(delay.Seconds())))
	}
}

// weight ranks a node by its priority under priority-fencing-delay. Otherwise its promoted instances
// count first and then all its resources, so that a partition interrupts as little as possible.
func (s *split) weight(res *pengine.Result, name string) []int {
	if s.delay > 0 {
		return []int{res.NodePriority(name)}
	}
	var promoted, running int
	if n := res.FindNode(name); n.OK() {
		for _, r := range n.Running() {
			if r.Promoted() {
				promoted++
			}
			if r.Class() != "stonith" {
				running++
			}
		}
	}
	return []int{promoted, running}
}

// devicesDecide reports whether the first calls for two nodes come at different times without a further delay.
func devicesDecide(one, other [][]fencing.Order) bool {
	a, b := waitsOf(one), waitsOf(other)
	return a.least != b.least || a.most > a.least || b.most > b.least
}

// fenceWaits are the delays in the fencing of one node, with those that an agent makes by its parameter "delay".
type fenceWaits struct {
	least, most time.Duration // before the first device acts
	longest     time.Duration // over all levels
}

func waitsOf(steps [][]fencing.Order) (w fenceWaits) {
	for i, step := range steps {
		seconds, _ := strconv.Atoi(step[0].Params["delay"])
		agent := time.Duration(seconds) * time.Second
		if w.longest = max(w.longest, step[0].Most+agent); i == 0 {
			w.least, w.most = step[0].Least+agent, step[0].Most+agent
		}
	}
	return w
}

// keepLead lengthens the priority delay of half of a pair if the other's devices would use up more than half of it.
func (m *Machine) keepLead(delay time.Duration, a *pengine.GraphAction) time.Duration {
	if delay == 0 || m.dc == nil || m.dc.devices == nil {
		return delay
	}
	action := a.Param("CRM_meta_stonith_action")
	if lost := waitsOf(m.dc.devices.Orders(m.cfg.Self, action)).longest - waitsOf(m.dc.devices.Orders(a.Node, action)).least; lost > delay/2 {
		return delay + lost
	}
	return delay
}
