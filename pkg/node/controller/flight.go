package controller

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// carriedOp is a command in flight that belongs to no transition of now. The
// status shows it as pending; a transition that wants the same takes it over.
type carriedOp struct {
	node, resource, key, name string
	deadline                  time.Time
}

// How long an aborted transition may finish what it has begun before the policy
// engine decides without waiting for it; how many answers of the policy engine
// in a row may be thrown away because something changed meanwhile, and how long
// the decision made then may wait for its certificate.
const (
	detachAfter = 500 * time.Millisecond
	maxIgnored  = 3
	stubbornFor = 300 * time.Millisecond
)

// detachNotifyingAfter is detachAfter for an operation that notifications follow, because they are lost with its transition.
const detachNotifyingAfter = 30 * time.Second

func notifies(a *pengine.GraphAction) bool {
	return a.Operation != "monitor" && a.Param("CRM_meta_notify_"+a.Operation+"_uname") != ""
}

// detach takes what an aborted transition has begun out of it, so that nothing
// unrelated waits for a slow operation. It reports whether the transition can end.
func (m *Machine) detach() bool {
	d := m.dc
	if _, aborted := d.engine.Aborted(); !aborted || d.wanted == "" || d.gate.waits() || m.now.Sub(d.aborted) < detachAfter || d.refresh.flowing(m.now) {
		return false
	}
	running := d.engine.Running()
	for _, a := range running {
		if !m.detachable(a) || notifies(a) && m.now.Sub(d.aborted) < detachNotifyingAfter {
			return false
		}
	}
	for _, a := range running {
		if migration, ok := m.migrationOf(a); ok {
			d.dropDetached(a.Primitive.ID)
			d.detached = append(d.detached, migration)
		}
		m.carry(a)
		m.info("tengine", "action %d: %s on %s goes on beside the next transition", a.ID, a.Key, a.Node)
	}
	return true
}

// carry notes a command that was given as in flight beside all transitions.
func (m *Machine) carry(a *pengine.GraphAction) {
	op := m.commanded(a)
	m.dc.carried[op.TransitionKey] = carriedOp{node: a.Node, resource: op.Resource, key: op.Key(), name: op.Name, deadline: m.dc.deadline[a.ID]}
	if n := m.dc.byName(a.Node); n != nil {
		pending := pendingRecord(n.uname, &op, pendingCall)
		if op.Name != "monitor" {
			n.unanswered[op.Resource] = append(n.unanswered[op.Resource], pending)
		}
		n.hist.merge(pending)
		m.touched(n)
	}
}

// keepCarried restores the pending records of a resource whose history was replaced. The
// member may have reported before the command reached it, and a start that the policy
// engine does not see would be given to a second node.
func (m *Machine) keepCarried(n *nodeStatus, resource string) {
	records := n.unanswered[resource]
	delete(n.unanswered, resource)
	for _, pending := range records {
		if _, carried := m.dc.carried[pending.Children[0].Get("transition-key")]; carried {
			n.unanswered[resource] = append(n.unanswered[resource], pending)
			n.hist.merge(pending)
		}
	}
}

// postponement is the start-delay of a repeated operation beyond which no transition
// waits for its first result.
const postponement = 5 * time.Minute

func postponed(c *Command) bool {
	return c.IntervalMS > 0 && time.Duration(c.StartDelayMS)*time.Millisecond > postponement
}

// startDelay is how long an action waits on its node. The policy engine counts a delay
// that an interval-origin asks for from the second in which it decided; what went on
// since, such as the start before a monitor, is taken off.
func (m *Machine) startDelay(a *pengine.GraphAction) time.Duration {
	delay, interval := metaMS(a, "CRM_meta_start_delay", 0), metaMS(a, "CRM_meta_interval", 0)
	if a.Param("CRM_meta_interval_origin") == "" || interval <= 0 {
		return delay
	}
	delay = m.dc.scheduled.Truncate(time.Second).Add(delay).Sub(m.now) % interval
	if delay < 0 {
		delay += interval
	}
	return delay
}

// detachable tells actions that the policy engine understands while they are in
// flight.
func (m *Machine) detachable(a *pengine.GraphAction) bool {
	if a.Kind != pengine.RscOp || a.Primitive == nil || m.dc.byName(a.Node) == nil {
		return false
	}
	switch a.Operation {
	case "start", "stop", "promote", "demote", "monitor":
		return true
	}
	_, migrates := m.migrationOf(a)
	return migrates && !m.dc.finishing
}

// inherit takes over what a member has in flight from the transitions of an
// older DC.
func (m *Machine) inherit(n *nodeStatus, timeouts map[string]int64) {
	for key, op := range m.dc.carried {
		if op.node == n.uname {
			delete(m.dc.carried, key)
		}
	}
	for _, e := range n.hist.rsc {
		for _, op := range e.Children {
			if op.Get("op-status") != "-1" {
				continue
			}
			key := op.Get("transition-key")
			patience := time.Duration(timeouts[key])*time.Millisecond + m.interval("cluster-delay", time.Minute)
			if op.Get("operation") == "monitor" && op.Get("interval") == "0" {
				patience += m.stopsInProbe(e.ID())
			} else if op.Get("operation") == "stop" {
				patience += lrm.UnmountDelay(e.Get("type"))
			}
			m.dc.carried[key] = carriedOp{node: n.uname, resource: e.ID(), key: op.Get("operation_key"),
				name: op.Get("operation"), deadline: m.now.Add(patience)}
		}
	}
}

// unwanted looks for a command in flight whose end changes what the graph was made
// from. It is awaited then. The graph may not have it: it takes for running what is
// about to stop, and for promoted or started what is not yet. Or the graph stops the same resource
// on another member too: it takes for active twice what is leaving one of the two, as
// where a node comes back with a stop after the resource was taken over. Or it would migrate what is stopping.
func (m *Machine) unwanted(g *pengine.Graph) string {
	if len(m.dc.carried) == 0 {
		return ""
	}
	type place struct{ node, key string }
	planned := map[place]*pengine.GraphAction{}
	stops := map[string][]*pengine.GraphAction{}
	for _, a := range g.Actions {
		if a.Kind != pengine.RscOp {
			continue
		}
		planned[place{a.Node, a.Key}] = a
		if a.Operation == "stop" {
			stops[instanceKey(a)] = append(stops[instanceKey(a)], a)
		}
	}
	goesOn := func(a *pengine.GraphAction) bool {
		return m.dc.inFlight(a.Node, a.Primitive.ID, a.Key) == ""
	}
	found := ""
	for _, key := range slices.Sorted(maps.Keys(m.dc.carried)) {
		op := m.dc.carried[key]
		if n := m.dc.byName(op.node); n == nil || !n.member {
			continue
		}
		a := planned[place{op.node, op.key}]
		if op.name != "stop" && op.name != "demote" && op.name != "promote" && (op.name != "start" || !m.startsUserOf(g, op, a)) {
			continue
		}
		migrates := planned[place{op.node, lrmcore.OpKey(op.resource, "migrate_to", 0)}] != nil
		if a == nil || op.name == "start" || op.name == "stop" && (migrates || slices.ContainsFunc(stops[instanceKey(a)], goesOn)) {
			m.dc.awaited = append(m.dc.awaited, key)
			found = op.key + " on " + op.node
		}
	}
	return found
}

// startsUserOf reports whether a graph activates something that needs a resource without waiting for
// its start in flight. The action that takes that start over may be nil. The policy engine does not order
// after it what waits for its group or clone.
func (m *Machine) startsUserOf(g *pengine.Graph, op carriedOp, start *pengine.GraphAction) bool {
	if m.rules == nil {
		return false
	}
	id := cib.BaseID(op.resource)
	waiting := sync.OnceValue(func() map[int]bool { return Descendants(g, start.ID) })
	return slices.ContainsFunc(g.Actions, func(a *pengine.GraphAction) bool {
		if a.Kind != pengine.RscOp || a.Primitive == nil || !takesOver(a) || !slices.Contains(m.rules.Requires[cib.BaseID(a.Primitive.ID)], id) {
			return false
		}
		if start == nil {
			return true
		}
		elsewhere := m.rules.Resources[id].Shared && cmp.Or(a.Param("CRM_meta_migrate_target"), a.Node) != op.node
		return !elsewhere && !waiting()[a.ID]
	})
}

// instanceKey is the key of an action with the number of the clone's instance:
// instances of one clone are stopped side by side.
func instanceKey(a *pengine.GraphAction) string { return cmp.Or(a.InternalKey, a.Key) }

// known notes in a command what the policy engine knew of the node's own stops.
func (c *Command) known(d *dc, node string) {
	if n, ok := d.knownStops[node]; ok {
		c.OwnStops = &n
	}
}
