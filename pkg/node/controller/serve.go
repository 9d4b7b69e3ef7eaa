package controller

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// PlanAlone asks the policy engine what a cluster of only this node would do if the banned
// top-level resources could not run. Of the operations on what is served without quorum it
// returns all, and those that can begin at once.
func (m *Machine) PlanAlone(now time.Time, banned []string) (all, ready []lrmcore.Op, err error) {
	m.now = now
	_, d, err := Schedule{At: now, Root: m.documentAlone(banned)}.Run()
	if err != nil {
		return nil, nil, err
	}
	m.transition++
	op := func(a *pengine.GraphAction) (lrmcore.Op, bool) {
		p := a.Primitive
		if a.Kind != pengine.RscOp || p == nil || !m.rules.Resources[cib.BaseID(p.ID)].Serves || !slices.Contains([]string{"start", "stop", "monitor"}, a.Operation) {
			return lrmcore.Op{}, false
		}
		return lrmcore.Op{Resource: p.ID, Class: p.Class, Provider: p.Provider, Type: p.Type, Name: a.Operation, Interval: metaMS(a, "CRM_meta_interval", 0),
			Timeout: timeout(a), StartDelay: metaMS(a, "CRM_meta_start_delay", 0), Params: m.commandParams(a), WithoutLease: true,
			TransitionKey: fmt.Sprintf("%d:%d:%d:%s-alone", a.ID, m.transition, a.TargetRC, m.cfg.TransitionerID)}, true
	}
	for _, a := range d.Graph.Actions {
		if o, ok := op(a); ok {
			all = append(all, o)
		}
	}
	engine := NewEngine(d.Graph, 0)
	for due := engine.Fire(); len(due) > 0; due = engine.Fire() {
		for _, a := range due {
			if o, ok := op(a); ok {
				ready = append(ready, o)
			} else {
				engine.Confirm(a.ID, true)
			}
		}
	}
	return all, ready, nil
}

// documentAlone is a cluster with quorum, without fencing and tickets, in which no other node is online.
func (m *Machine) documentAlone(banned []string) *cib.Element {
	s := newNodeStatus(m.cfg.Self, idOr(m.read().ids, m.cfg.Self, m.cfg.UUID))
	s.member, s.online, s.attrs, s.hist = true, true, maps.Clone(m.attrs), m.historyAlone()
	delete(s.attrs, "maintenance") // it counts only once a quorum knows of it
	root := Compose(m.config.WithChildren(m.config.First("configuration")), []*cib.Element{s.element()}, true, s.id)
	root = withNode(root, s.id, m.cfg.Self)
	config := root.First("configuration")
	options := cib.New("cluster_property_set", "id", "cib-bootstrap-options")
	values := pengine.ClusterOptions(root, m.now)
	for _, name := range []string{"symmetric-cluster", "stop-all-resources", "node-health-strategy", "node-health-base", "node-health-green", "node-health-yellow", "node-health-red", "start-failure-is-fatal"} {
		if v := values[name]; v != "" {
			options = options.WithChild(cib.New("nvpair", "id", "alone."+name, "name", name, "value", v))
		}
	}
	options = options.WithChild(cib.New("nvpair", "id", "alone.fencing", "name", "stonith-enabled", "value", "false"))
	var constraints []*cib.Element
	if all := config.First("constraints"); all != nil {
		constraints = slices.Clone(all.Children)
	}
	for _, id := range banned {
		constraints = append(constraints, cib.New("rsc_location", "id", "alone."+id, "rsc", id, "node", m.cfg.Self, "score", "-INFINITY"))
	}
	rest := slices.DeleteFunc(slices.Clone(config.Children), func(e *cib.Element) bool { return e.Name == "crm_config" || e.Name == "constraints" })
	return root.WithReplaced(config, config.WithChildren(append(rest, cib.New("crm_config").WithChild(options), cib.New("constraints").WithChildren(constraints...))...))
}

// withNode lists a node that the configuration lacks, as that of the other half of a pair may. The
// policy engine would plan nothing for it, not even a stop.
func withNode(root *cib.Element, id, name string) *cib.Element {
	config := root.First("configuration")
	nodes := config.First("nodes")
	if nodes == nil || slices.ContainsFunc(nodes.All("node"), func(n *cib.Element) bool { return n.ID() == id }) {
		return root
	}
	return root.WithReplaced(config, config.WithReplaced(nodes, nodes.WithChild(cib.New("node", "id", id, "uname", name))))
}

// historyAlone leaves out the failed starts and stops that a later operation has made up for. They
// could ban this node until a cleanup, which takes a quorum.
func (m *Machine) historyAlone() *history {
	hist := &history{rsc: maps.Clone(m.hist.rsc)}
	for id, rsc := range m.hist.rsc {
		failure, last := hist.failure(id), lastOp(rsc)
		if failure != nil && last != nil && (failedStop(failure) && !failedStop(last) || failure.Get("operation") == "start" && last.Get("rc-code") == "0") {
			hist.cancel(id, failure.ID())
		}
	}
	return hist
}

// BeginAlone notes that an operation of [Machine.PlanAlone] is in flight, so that a DC will hear of it.
// It reports false if the same operation already is.
func (m *Machine) BeginAlone(op lrmcore.Op) bool {
	if slices.ContainsFunc(m.flightKeys[op.Resource], func(key string) bool { o := m.flight[key]; return o.Key() == op.Key() }) {
		return false
	}
	m.addFlight(op)
	return true
}
