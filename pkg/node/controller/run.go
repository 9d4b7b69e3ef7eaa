package controller

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pengine"
)

// want asks for a run of the policy engine as soon as the join is complete and
// the running transition, if any, has come to rest.
func (m *Machine) want(reason string) {
	d := m.dc
	d.refresh.active = d.refresh.active && reason == refreshReason
	if d.wanted == "" {
		d.wanted = reason
		if delay := m.interval("transition-delay", 0); delay > 0 {
			d.notBefore = later(d.notBefore, m.now.Add(delay))
		}
	}
	if d.engine != nil {
		m.abort(reason)
	}
	m.advance()
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// abort lets nothing more of the running transition begin.
func (m *Machine) abort(reason string) {
	d := m.dc
	if _, already := d.engine.Aborted(); !already {
		d.aborted = m.now
		m.info("tengine", "abort_transition_graph: %s: nothing more of transition %d begins, and the policy engine decides anew",
			reason, d.engine.Graph().TransitionID)
	}
	d.engine.Abort(pengine.Infinity, reason)
	if m.now.Before(d.stubborn) {
		return
	}
	m.withdraw()
}

// withdrawAborted gives up what waits for a certificate for an aborted
// transition.
func (m *Machine) withdrawAborted() {
	if m.dc.engine == nil {
		return
	}
	if _, aborted := m.dc.engine.Aborted(); aborted {
		m.withdraw()
	}
}

// advance does what can be done next: fire actions, end a transition, start
// the policy engine, go idle.
func (m *Machine) advance() {
	d := m.dc
	if d != nil && d.peRunning {
		m.cancelSuperseded()
	}
	if d == nil || len(d.waiting) > 0 || d.peRunning {
		return
	}
	if d.engine != nil {
		m.fire()
		if !d.engine.Over() || d.gate.waits() {
			if !m.detach() {
				return
			}
		}
		m.endTransition()
	}
	if d.newRegisters && d.wanted == "" {
		d.wanted = "a register changed"
	}
	switch {
	case d.wanted == "" && len(d.awaited) > 0:
		if slices.ContainsFunc(d.awaited, func(key string) bool { _, flies := d.carried[key]; return !flies }) {
			m.want("an awaited operation has ended")
		}
	case d.wanted == "" && len(m.view.Absent) > 0: // the rest of the plan waits for the next view
	case d.wanted == "":
		d.refresh.active = false
		m.to(Idle, "I_TE_SUCCESS", "C_IPC_MESSAGE", "do_msg_route")
		if !d.importing && !m.addingNodes() {
			m.identify()
		}
	case m.now.Before(d.notBefore), d.refresh.flowing(m.now):
	case d.importing || m.addingNodes():
	default:
		m.schedule()
	}
}
