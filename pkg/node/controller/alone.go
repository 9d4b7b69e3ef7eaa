package controller

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
)

// Probes returns the probes that a DC would ask of this node, which has none.
func (m *Machine) Probes(now time.Time) (ops []lrmcore.Op, err error) {
	m.now = now
	root := forPlanning(m.Document())
	if m.read().ids[m.cfg.Self] == "" { // no DC has entered it yet, and the policy engine plans only for such nodes
		config := root.First("configuration")
		nodes := config.First("nodes")
		root = root.WithReplaced(config, config.WithReplaced(nodes, nodes.WithChild(cib.New("node", "id", m.cfg.UUID, "uname", m.cfg.Self))))
	}
	_, d, err := Schedule{At: now, Root: root}.Run()
	if err != nil {
		return nil, err
	}
	for _, a := range d.Graph.Actions {
		if p := a.Primitive; a.Kind == pengine.RscOp && p != nil && a.Node == m.cfg.Self && a.Operation == "monitor" && metaMS(a, "CRM_meta_interval", 0) == 0 {
			ops = append(ops, lrmcore.Op{Resource: p.ID, Class: p.Class, Provider: p.Provider, Type: p.Type, Name: "monitor", Timeout: timeout(a), Params: m.commandParams(a),
				TransitionKey: fmt.Sprintf("%d:0:%d:%s-alone", a.ID, lrmcore.NotRunning, m.cfg.TransitionerID)})
		}
	}
	return ops, nil
}

// Evidence returns what this node knows about the nodes that are down, for [Config.Evidence].
func (m *Machine) Evidence() *fencing.History { return m.fences.Clone() }
