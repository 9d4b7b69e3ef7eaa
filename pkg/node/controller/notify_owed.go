package controller

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// Replicas such as those of Redis learn of a new primary only by the notification after its promotion. If the
// transition is given up, no later plan has that, because it takes the instance for promoted. So each member
// remembers that it is owed one, and tells every DC that it joins.

// owedNotifications holds, by resource, the notification before a promotion that none after it has followed.
type owedNotifications map[string]*Command

func notifiesPromotion(params map[string]string, when string) bool {
	return params["CRM_meta_notify_type"] == when && params["CRM_meta_notify_operation"] == "promote"
}

// open notes a command that announces a promotion.
func (o owedNotifications) open(c *Command) {
	if c.Operation == "notify" && notifiesPromotion(c.Params, "pre") {
		o[c.Resource] = c
	}
}

// settle notes an operation after which nothing is owed: an instance that starts is told the roles anyway.
func (o owedNotifications) settle(resource, operation string, params map[string]string) {
	if operation == "start" || operation == "stop" || operation == "notify" && notifiesPromotion(params, "post") {
		delete(o, resource)
	}
}

// isProbed reports whether the DC knows the state of a resource on a node.
func (n *nodeStatus) isProbed(resource string) bool {
	rsc := n.hist.rsc[resource]
	return rsc != nil && lastOp(rsc) != nil && lastOp(rsc).Get("op-status") != "-1"
}

// tookEffect reports whether an announced promotion has succeeded on a member.
func (d *dc) tookEffect(pre *Command) bool {
	resources := strings.Fields(pre.Params["CRM_meta_notify_promote_resource"])
	for i, node := range strings.Fields(pre.Params["CRM_meta_notify_promote_uname"]) {
		n := d.byName(node)
		if n == nil || !n.member || i >= len(resources) {
			continue
		}
		for _, id := range []string{resources[i], cib.BaseID(resources[i])} {
			if n.isProbed(id) && leavesPromoted(lastOp(n.hist.rsc[id])) {
				return true
			}
		}
	}
	return false
}

// onlyNotifications returns a graph that sends the owed notifications in place of another, or nil.
func (m *Machine) onlyNotifications(instead *pengine.Graph) *pengine.Graph {
	var members []*nodeStatus
	for _, mem := range m.view.Members {
		if n := m.dc.byName(mem.Name); n != nil && n.online {
			members = append(members, n)
		}
	}
	// A daemon that has restarted has forgotten what it is owed, along with the history.
	for _, n := range members {
		for resource, pre := range n.owed {
			for _, other := range members {
				if other.owed[resource] == nil && !other.isProbed(resource) {
					other.owed[resource] = pre
				}
			}
		}
	}
	g := &pengine.Graph{TransitionID: instead.TransitionID, Params: instead.Params}
	for _, n := range members {
		for _, resource := range slices.Sorted(maps.Keys(n.owed)) {
			if !n.isProbed(resource) || m.rules != nil && (m.removed(resource) || m.rules.Resources[cib.BaseID(resource)].Unmanaged) {
				continue
			}
			last := lastOp(n.hist.rsc[resource])
			listens := leavesPromoted(last) || mayBeActive(n.hist.rsc[resource]) && number(last.Get("rc-code")) == lrmcore.OK
			if listens && m.dc.tookEffect(n.owed[resource]) {
				g.Actions = append(g.Actions, afterPromotion(n.owed[resource], n, NextID(g)))
			}
		}
	}
	if len(g.Actions) == 0 {
		return nil
	}
	return g
}

// afterPromotion makes the notification after a promotion from the one before it.
func afterPromotion(pre *Command, n *nodeStatus, id int) *pengine.GraphAction {
	a := &pengine.GraphAction{ID: id, Kind: pengine.RscOp, Operation: "notify", Key: pre.Resource + "_post_notify_promote_0",
		Node: n.uname, NodeID: n.id, Priority: pengine.Infinity,
		Primitive: &pengine.PrimitiveRef{ID: pre.Resource, Class: pre.Class, Provider: pre.Provider, Type: pre.Type}}
	params := maps.Clone(pre.Params)
	maps.Copy(params, map[string]string{"CRM_meta_notify_type": "post", "CRM_meta_notify_key_type": "post",
		"CRM_meta_notify_key_operation": "promoted", "CRM_meta_on_node": n.uname, "CRM_meta_on_node_uuid": n.id})
	for _, name := range slices.Sorted(maps.Keys(params)) {
		a.Params = append(a.Params, pengine.Param{Name: name, Value: params[name]})
	}
	return a
}
