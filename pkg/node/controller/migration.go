package controller

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// A live migration makes a resource active on its target before any operation runs there. So the
// DC announces it first, and the target holds the resource from then on. If the migration does
// not end in the usual way, the resource is stopped there before it starts anywhere else.

const incomingPrefix = pengine.IncomingPrefix

const sourcePrefix = pengine.SourcePrefix

// announcedParam carries [pengine.AnnouncedAttribute] to the source's history.
const announcedParam = "CRM_meta_quorate_announced"

func aboutMigration(attribute string) bool {
	return strings.HasPrefix(attribute, incomingPrefix) || strings.HasPrefix(attribute, sourcePrefix)
}

// Expects takes the resources that a migration may still bring to this node.
func (m *Machine) Expects(now time.Time, ops []lrmcore.Op) {
	want := map[string]string{}
	for _, op := range ops {
		want[incomingPrefix+op.Resource] = op.Class + ":" + op.Provider + ":" + op.Type
		if source := op.Params["CRM_meta_migrate_source"]; source != "" {
			want[sourcePrefix+op.Resource] = source
		}
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if m.attrs[name] != want[name] {
			m.Attribute(now, name, new(want[name]))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.attrs)) {
		if aboutMigration(name) && want[name] == "" {
			m.Attribute(now, name, nil)
		}
	}
}

// Expected reports whether [Machine.Expects] has named a resource.
func (m *Machine) Expected(resource string) bool { return m.attrs[incomingPrefix+resource] != "" }

// announce tells the target of a migration about it, unless that is done or its version cannot
// take it. It reports whether the action has to wait for the answer.
func (m *Machine) announce(a *pengine.GraphAction, c *Command) bool {
	target := m.dc.byName(a.Param("CRM_meta_migrate_target"))
	if a.Operation != "migrate_to" || target == nil {
		return false
	}
	if m.dc.announced[a.ID] != nil {
		c.Params[announcedParam] = "true"
		return false
	}
	m.dc.announced[a.ID], m.dc.announcing[a.ID] = a, true
	notice := *c
	notice.Operation, notice.StartDelayMS = lrmcore.Incoming, 0
	for _, b := range m.dc.engine.Graph().Actions {
		if b.Operation == "migrate_from" && b.Primitive != nil && b.Primitive.ID == c.Resource && b.Node == target.uname {
			notice.Params = params(b) // they may depend on the node
		}
	}
	notice.known(m.dc, target.uname)
	m.send(target.uname, &message{Kind: msgCommand, Command: &notice})
	return true
}

// incomingAt reports whether an action is for a node to which its resource may be migrating.
func (m *Machine) incomingAt(a *pengine.GraphAction) bool {
	n := m.dc.byName(a.Node)
	return n != nil && a.Kind == pengine.RscOp && a.Primitive != nil && n.attrs[incomingPrefix+a.Primitive.ID] != "" &&
		(a.Operation == "stop" || a.Operation == "start" || a.Operation == "migrate_from")
}

// stopsGuestOfOther reports whether an action is a stop on the target of a migration that is known not to come from a node.
func (m *Machine) stopsGuestOfOther(a *pengine.GraphAction, node string) bool {
	if a.Operation != "stop" || !m.incomingAt(a) {
		return false
	}
	source := m.dc.byName(a.Node).attrs[sourcePrefix+a.Primitive.ID]
	return source != "" && source != node
}

// migratingFrom returns the member on which the migration of a resource is under way, or "".
func (m *Machine) migratingFrom(resource string) string {
	for _, mem := range m.view.Members {
		if m.dc.inFlight(mem.Name, resource, lrmcore.OpKey(resource, "migrate_to", 0)) != "" {
			return mem.Name
		}
	}
	return ""
}

// migratedElsewhere reports whether a result is that of a migration to another target than an action's.
// An action takes over a migrate_to that is in flight, whose target may have been lost meanwhile.
func (m *Machine) migratedElsewhere(source *nodeStatus, msg *message, action int) bool {
	if msg.Operation != "migrate_to" {
		return false
	}
	running := m.dc.engine.Running()
	i := slices.IndexFunc(running, func(a *pengine.GraphAction) bool { return a.ID == action })
	return i >= 0 && slices.ContainsFunc(source.hist.rsc[msg.Resource].All("lrm_rsc_op"), func(op *cib.Element) bool {
		return op.Get("transition-key") == msg.TransitionKey && op.Get("migrate_target") != running[i].Param("CRM_meta_migrate_target")
	})
}

// probedTarget reports whether a result is that of a probe on the target of an unfinished migration. The plan
// was made as if the guest still ran on the source, so even the expected "not running" calls for a new one.
func (m *Machine) probedTarget(target *nodeStatus, msg *message) bool {
	return msg.cleanProbe() && m.begunMigration(msg.Resource, target.uname) != ""
}

// exemptFromAbort lets the rest of a migration follow a successful migrate_to even in an aborted
// transition. If the resource is wanted elsewhere by then, half a migration would cost it a restart.
func exemptFromAbort(g *pengine.Graph) {
	for _, step := range [][2]string{{"migrate_to", "migrate_from"}, {"migrate_from", "stop"}} {
		first := map[string]int{}
		for _, a := range g.Actions {
			if a.Kind == pengine.RscOp && a.Primitive != nil && a.Operation == step[0] {
				first[a.Primitive.ID] = a.ID
			}
		}
		for _, a := range g.Actions {
			if a.Kind == pengine.RscOp && a.Primitive != nil && a.Operation == step[1] {
				if id, ok := first[a.Primitive.ID]; ok && slices.Contains(a.Inputs, id) {
					a.Priority = pengine.Infinity
				}
			}
		}
	}
}

// endsBegunMigration reports whether an action is the migrate_from of a guest that a member is sending or has sent.
func (m *Machine) endsBegunMigration(a *pengine.GraphAction) bool {
	return a.Operation == "migrate_from" && a.Primitive != nil && m.begunMigration(a.Primitive.ID, a.Node) != ""
}

// goOnMigrating frees the rest of each begun migration from the fencing of other nodes than its source and
// target. Its migrate_to had all the evidence that was needed, and the guest is not monitored until the end.
func (m *Machine) goOnMigrating(g *pengine.Graph) {
	for _, from := range g.Actions {
		if !m.endsBegunMigration(from) {
			continue
		}
		var fencings []int
		own := map[int]bool{}
		for _, a := range g.Actions {
			if takesDown(a) && a.Node != from.Node && a.Node != from.Param("CRM_meta_migrate_source") {
				fencings = append(fencings, a.ID)
			}
			own[a.ID] = a.Primitive != nil && a.Primitive.ID == from.Primitive.ID || a.Kind == pengine.PseudoEvent && a.Key == lrmcore.OpKey(from.Primitive.ID, "start", 0)
		}
		waits := Reachable(Successors(g), fencings)
		for _, a := range g.Actions {
			if own[a.ID] && (a.Kind == pengine.PseudoEvent || strings.HasPrefix(a.Operation, "migrate_")) {
				a.Inputs = slices.DeleteFunc(slices.Clone(a.Inputs), func(input int) bool { return waits[input] && !own[input] })
			}
		}
	}
}

// endMigrations adds a stop on the target of each migration that the graph does not finish.
func (m *Machine) endMigrations(g *pengine.Graph) {
	exemptFromAbort(g)
	for _, mem := range m.view.Members {
		n := m.dc.nodes[mem.Name]
		for _, name := range slices.Sorted(maps.Keys(n.attrs)) {
			if resource, ok := strings.CutPrefix(name, incomingPrefix); ok && !m.rules.Resources[cib.BaseID(resource)].Unmanaged {
				m.endMigration(g, n, resource, n.attrs[name])
			}
		}
	}
}

// agentParams returns the parameters of an action without those of its operation.
func agentParams(a *pengine.GraphAction) []pengine.Param {
	return slices.DeleteFunc(slices.Clone(a.Params), func(p pengine.Param) bool { return strings.HasPrefix(p.Name, "CRM_meta_") })
}

// newStop returns a stop that the policy engine has not planned, with the next ID of a graph.
func (m *Machine) newStop(g *pengine.Graph, on *nodeStatus, p pengine.PrimitiveRef, cause string) *pengine.GraphAction {
	timeout := cmp.Or(m.rules.Resources[cib.BaseID(p.ID)].Stop, 20*time.Second)
	return &pengine.GraphAction{ID: NextID(g), Kind: pengine.RscOp, Operation: "stop", Key: lrmcore.OpKey(p.ID, "stop", 0), Node: on.uname, NodeID: on.id, Primitive: &p,
		Params: []pengine.Param{{Name: "CRM_meta_timeout", Value: strconv.FormatInt(timeout.Milliseconds(), 10)}}, Cause: cause}
}

func (m *Machine) endMigration(g *pengine.Graph, target *nodeStatus, resource, agent string) {
	class, rest, _ := strings.Cut(agent, ":")
	provider, typ, _ := strings.Cut(rest, ":")
	stop := m.newStop(g, target, pengine.PrimitiveRef{ID: resource, Class: class, Provider: provider, Type: typ}, "a migration to this node did not end")
	var planned, elsewhere, sourceStops []*pengine.GraphAction
	for _, a := range g.Actions {
		switch {
		case isFencing(a) && m.view.Apart:
			stop.Inputs = append(stop.Inputs, a.ID)
		case a.Kind != pengine.RscOp || a.Primitive == nil || a.Primitive.ID != resource:
		case a.Node != target.uname:
			if Gated(a.Operation) {
				elsewhere = append(elsewhere, a)
			} else if a.Operation == "stop" {
				sourceStops = append(sourceStops, a)
			}
		case a.Operation == "monitor" && metaMS(a, "CRM_meta_interval", 0) == 0:
			stop.Inputs = append(stop.Inputs, a.ID) // if it has arrived, the policy engine decides anew
		case m.incomingAt(a):
			planned = append(planned, a)
		}
	}
	// A hypervisor may go on with a migration whose agent was killed, until the source has stopped.
	for _, a := range append(planned, stop) {
		for _, source := range sourceStops {
			if a.Operation == "stop" && !Ancestors(g, []int{source.ID})[a.ID] {
				a.Inputs = append(slices.Clone(a.Inputs), source.ID)
			}
		}
	}
	if len(planned) > 0 {
		return
	}
	for _, a := range elsewhere {
		a.Inputs = append(slices.Clone(a.Inputs), stop.ID)
	}
	g.Actions = append(g.Actions, stop)
}

// TargetIsGone reports whether a migration to a node is void: the node is lost, and the status no longer says
// that it may run the guest. So is one whose target a device is to fence, which may answer only after the reboot.
func (m *Machine) TargetIsGone(node, resource string) bool {
	if !m.view.Quorum || !slices.Contains(m.view.Lost, node) {
		return false
	}
	if r := m.rules; r != nil && r.Fencing && r.Device && !r.Resources[cib.BaseID(resource)].Unmanaged {
		return true
	}
	return slices.ContainsFunc(m.Document().First("status").All("node_state"), func(state *cib.Element) bool {
		return state.Get("uname") == node && state.Get("in_ccm") == "false" &&
			!slices.ContainsFunc(unreleasedOf(state), func(rsc *cib.Element) bool { return cib.BaseID(rsc.ID()) == cib.BaseID(resource) })
	})
}
