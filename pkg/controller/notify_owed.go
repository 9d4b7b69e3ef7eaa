package controller

import (
	"slices"

	"github.com/quorate/quorate/pengine"
)

// Replicas such as those of Redis learn of a new primary only by the notification after its promotion. No later
// plan has that, because it takes the instance for promoted. So a DC that gives up the transition still owes it.

// owedNotification is a notification that has not been sent, with the promotion that it follows.
type owedNotification struct{ promotion, notify *pengine.GraphAction }

// oweNotifications notes those of the running transition, which is about to be given up.
func (m *Machine) oweNotifications() {
	if m.dc == nil || m.dc.engine == nil {
		return
	}
	engine := m.dc.engine
	for _, p := range engine.Graph().Actions {
		if p.Kind != pengine.RscOp || p.Primitive == nil || p.Operation != "promote" || !notifies(p) || !engine.Begun(p.ID) {
			continue
		}
		for _, a := range engine.Graph().Actions {
			if a.Operation == "notify" && a.Primitive != nil && configuredName(a.Primitive.ID) == configuredName(p.Primitive.ID) &&
				a.Param("CRM_meta_notify_type") == "post" && a.Param("CRM_meta_notify_operation") == "promote" && !engine.Begun(a.ID) {
				m.owed = append(m.owed, owedNotification{p, a})
			}
		}
	}
}

// onlyNotifications returns a graph that sends the owed notifications in place of another, or nil. It leaves out
// those whose promotion has not succeeded or whose instance is gone.
func (m *Machine) onlyNotifications(instead *pengine.Graph) *pengine.Graph {
	active := func(a *pengine.GraphAction) (role string, ok bool) {
		n := m.dc.byName(a.Node)
		if n == nil || !n.member || n.hist.rsc[a.Primitive.ID] == nil {
			return "", false
		}
		rsc := n.hist.rsc[a.Primitive.ID]
		return lastOp(rsc).Get("operation"), mayBeActive(rsc) && lastOp(rsc).Get("rc-code") == "0"
	}
	g := &pengine.Graph{TransitionID: instead.TransitionID, Params: instead.Params}
	var sent []*pengine.GraphAction
	for _, o := range m.owed {
		last, promoted := active(o.promotion)
		if _, listens := active(o.notify); last == "promote" && promoted && listens && !slices.Contains(sent, o.notify) {
			a := *o.notify
			a.ID, a.Inputs = nextID(g), nil
			g.Actions, sent = append(g.Actions, &a), append(sent, o.notify)
		}
	}
	if m.owed = nil; len(sent) == 0 {
		return nil
	}
	return g
}
