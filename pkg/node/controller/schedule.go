package controller

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// schedule starts a run of the policy engine.
func (m *Machine) schedule() {
	d := m.dc
	if m.state == FinalizeJoin {
		m.to(PolicyEngine, "I_FINALIZED", "C_FSA_INTERNAL", "check_join_state")
		m.info("crmd", "do_state_transition: All %d cluster nodes are eligible to run resources.", len(m.view.Members))
	}
	m.to(PolicyEngine, "I_PE_CALC", "C_FSA_INTERNAL", "do_pe_invoke")
	m.peSerial++
	d.peRunning = true
	d.scheduled = m.now
	d.knownStops = map[string]uint64{}
	for name, n := range d.nodes {
		d.knownStops[name] = n.ownStops
	}
	reason := d.wanted
	d.wanted, d.awaited, d.newRegisters = "", nil, false
	m.info("crmd", "do_pe_invoke: Query of the policy engine, transition %d: %s", m.transition, reason)
	e := Schedule{Serial: m.peSerial, At: m.now, Root: m.plannerInput(), TransitionID: m.transition, cancel: m.planner.begin(m.config)}
	if e.split = m.splitOfPair(); m.priorityDelay() > 0 {
		e.Before = m.before
	}
	m.do(e)
}

// Decision is what the policy engine has found.
type Decision struct {
	Graph *pengine.Graph
	// Next is when time alone may change it, zero if never.
	Next time.Time
	// Devices are the fence devices; nil where nothing is to be fenced.
	Devices *devices.Config

	// confined is a pointer so that decisions stay comparable.
	confined *map[string]bool
	// ties is [pengine.Result.Ties]. If that is nil, all resources are in the one set "".
	ties *map[string]pengine.Ties
}

// Decide takes out of a result of the policy engine what the controller needs.
func Decide(e Schedule, res *pengine.Result) Decision {
	d := Decision{Graph: res.Graph, Next: res.NextChange, confined: new(exclusion.Confined(res)), ties: new(res.Ties())}
	if slices.ContainsFunc(res.Graph.Actions, isFencing) {
		d.Devices = devices.Read(e.Root, res)
		if e.split != nil {
			e.split.headStart(e, d)
		} else {
			headStarts(e, res.Graph)
		}
	}
	return d
}

func isFencing(a *pengine.GraphAction) bool {
	return a.Kind == pengine.CRMEvent && a.Operation == "stonith"
}

// Scheduled takes the answer of the policy engine.
func (m *Machine) Scheduled(now time.Time, serial uint64, answer Decision, err error) {
	m.now = now
	d := m.dc
	if d == nil || !d.peRunning || serial != m.peSerial {
		return
	}
	d.peRunning = false
	d.nextChange = answer.Next
	if err != nil && m.planner.cancel.Load() {
		d.ignored++
		m.advance()
		return
	}
	if err != nil {
		m.stalled("the configuration cannot be scheduled: " + err.Error() + "; nothing is changed or recovered until it is; quorate cib rollback undoes the last change")
		d.notBefore = now.Add(time.Second)
		m.to(TransitionEngine, "I_PE_SUCCESS", "C_IPC_MESSAGE", "route_message")
		m.to(Idle, "I_TE_SUCCESS", "C_IPC_MESSAGE", "do_msg_route")
		return
	}
	if d.wanted != "" { // something changed meanwhile: the answer is old
		if d.ignored++; d.ignored <= maxIgnored {
			m.advance()
			return
		}
		m.info("tengine", "the policy engine was asked %d times, and something changed each time before its answer came: what can begin at once of the last answer begins", d.ignored)
	}
	d.ignored = 0
	if next := m.graphFor(answer); next != nil {
		m.transition++
		m.beginTransition(next)
	} else {
		m.want("a migration cannot be finished")
	}
}
