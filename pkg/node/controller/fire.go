package controller

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// fire starts every action that may start.
func (m *Machine) fire() {
	d := m.dc
	for {
		actions := d.engine.Fire()
		if len(actions) == 0 {
			return
		}
		for _, a := range addressesFirst(actions) {
			switch a.Kind {
			case pengine.PseudoEvent:
				m.info("tengine", "te_pseudo_action: Pseudo action %d fired and confirmed", a.ID)
			case pengine.CRMEvent:
				m.crmEvent(a)
			default:
				if m.waitsAtGate(a) && !m.resumes(a) {
					m.hold(a)
				} else {
					m.initiate(a)
				}
			}
		}
	}
}

// addressesFirst puts the operations of addresses, which take a millisecond and which
// clients are waiting for, before the others.
func addressesFirst(actions []*pengine.GraphAction) []*pengine.GraphAction {
	var first, rest []*pengine.GraphAction
	for _, a := range actions {
		if p := a.Primitive; a.Kind == pengine.PseudoEvent || p != nil && agents.IsAddress(p.Class, p.Provider, p.Type) {
			first = append(first, a)
		} else {
			rest = append(rest, a)
		}
	}
	return append(first, rest...)
}

// key is the transition key of an action: action:transition:target-rc:uuid.
func (m *Machine) key(a *pengine.GraphAction) string {
	return strconv.Itoa(a.ID) + ":" + strconv.Itoa(m.dc.engine.Graph().TransitionID) + ":" +
		strconv.Itoa(a.TargetRC) + ":" + m.cfg.TransitionerID
}

func params(a *pengine.GraphAction) map[string]string {
	out := make(map[string]string, len(a.Params))
	for _, p := range a.Params {
		out[p.Name] = p.Value
	}
	return out
}

// commandParams are the parameters that the node of an action gets.
func (m *Machine) commandParams(a *pengine.GraphAction) map[string]string {
	out := params(a)
	if p := a.Primitive; p != nil && agents.IsAddress(p.Class, p.Provider, p.Type) {
		if on, _ := cib.ParseBool(m.option(optionBuiltin)); on { // unset is false
			out[lrmcore.PreferBuiltin] = "true"
		}
	}
	return out
}

func (m *Machine) initiate(a *pengine.GraphAction) {
	if m.dc.canWait[a.ID] {
		m.dc.canWait = nil // a move that has begun goes on
	}
	m.dc.deadline[a.ID] = m.now.Add(m.patience(m.dc.engine.Graph(), a))
	c := &Command{
		Operation:    a.Operation,
		IntervalMS:   metaMS(a, "CRM_meta_interval", 0).Milliseconds(),
		TimeoutMS:    timeout(a).Milliseconds(),
		StartDelayMS: m.startDelay(a).Milliseconds(),
		CancelOp:     a.Param("CRM_meta_operation"), TransitionKey: m.key(a),
	}
	if p := a.Primitive; p != nil {
		c.Resource, c.Class, c.Provider, c.Type = p.ID, p.Class, p.Provider, p.Type
	}
	if a.Operation == "migrate_from" {
		m.dc.dropDetached(c.Resource)
	}
	c.Params = m.commandParams(a)
	c.known(m.dc, a.Node)
	if old := m.dc.inFlight(a.Node, c.Resource, lrmcore.OpKey(c.Resource, c.Operation, time.Duration(c.IntervalMS)*time.Millisecond)); old != "" {
		if postponed(c) {
			m.dc.engine.Confirm(a.ID, true)
			return
		}
		m.info("tengine", "send_rsc_command: action %d: %s on %s is in flight already: its result is waited for", a.ID, a.Key, a.Node)
		m.dc.adopted[old], m.dc.adoptedKey[a.ID] = a.ID, old
		if op, ok := m.dc.carried[old]; ok {
			m.dc.deadline[a.ID] = op.deadline
		}
		return
	}
	if m.announce(a, c) {
		return
	}
	m.info("tengine", "send_rsc_command: Initiating action %d: %s on %s", a.ID, a.Key, a.Node)
	m.send(a.Node, &message{Kind: msgCommand, Command: c})
	if n := m.dc.byName(a.Node); n != nil {
		n.owed.open(c)
		n.owed.settle(c.Resource, c.Operation, c.Params)
	}
	if postponed(c) {
		m.info("tengine", "the transition does not wait for %s on %s, which begins in %v", a.Key, a.Node, time.Duration(c.StartDelayMS)*time.Millisecond)
		m.carry(a)
		m.dc.engine.Confirm(a.ID, true)
	}
}

// crmEvent carries out an action of the cluster itself.
func (m *Machine) crmEvent(a *pengine.GraphAction) {
	d := m.dc
	switch a.Operation {
	case "do_shutdown":
		m.info("tengine", "te_crm_command: Executing crm-event (%d): do_shutdown on %s", a.ID, a.Node)
		m.send(a.Node, &message{Kind: msgDoShutdown})
		d.engine.Confirm(a.ID, true)
	case "clear_failcount":
		m.clearFailures(a)
		d.engine.Confirm(a.ID, true)
	case "stonith":
		m.fence(a)
	case "lrm_delete":
		m.unlock(a)
		d.engine.Confirm(a.ID, true)
	default:
		m.warn("tengine", "crm event %s on %s is not known: taken as done", a.Operation, a.Node)
		d.engine.Confirm(a.ID, true)
	}
}
