package controller

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/pengine"
)

// beginTransition carries out a graph.
func (m *Machine) beginTransition(g *pengine.Graph) {
	d := m.dc
	limit, migrations := 0, 0
	for _, p := range g.Params {
		switch p.Name {
		case "batch-limit":
			limit, _ = strconv.Atoi(p.Value)
		case "migration-limit":
			migrations, _ = strconv.Atoi(p.Value)
		}
	}
	m.to(TransitionEngine, "I_PE_SUCCESS", "C_IPC_MESSAGE", "route_message")
	m.info("tengine", "unpack_graph: Unpacked transition %d: %d actions in %d synapses",
		g.TransitionID, len(g.Actions), len(g.Actions))
	d.engine = NewEngine(g, limit)
	d.engine.LimitMigrations(migrations)
	d.deadline, d.adopted, d.adoptedKey, d.announced = map[int]time.Time{}, map[string]int{}, map[int]string{}, map[int]*pengine.GraphAction{}
	d.announcing = map[int]bool{}
	if d.wanted != "" {
		d.stubborn = m.now.Add(stubbornFor)
		m.fire()
		m.abort(d.wanted)
	}
	m.advance()
}

// endTransition ends the running transition, and asks for the next where one has to follow.
func (m *Machine) endTransition() {
	d := m.dc
	g, stuck := d.engine.Graph(), d.engine.Stuck()
	m.info("tengine", "run_graph: %v", d.engine)
	reason, aborted := d.engine.Aborted()
	if aborted {
		d.wanted = cmp.Or(d.wanted, reason)
	}
	if !d.engine.Complete() && len(stuck) == 0 && d.wanted == "" { // a stuck graph would only be planned again
		d.wanted = "transition " + strconv.Itoa(g.TransitionID) + " is incomplete"
		d.notBefore = m.now.Add(time.Second)
	}
	whole := len(d.awaited)+len(m.view.Absent) == 0 // nothing was left out of the plan
	if !aborted && !d.finishing && whole && d.engine.Complete() || len(stuck) > 0 {
		m.stalled(stuckSentence(stuck))
		m.probed()
		m.forgetCleared(stuck)
	}
	if d.wanted == "" {
		d.wanted = m.sequel(g, stuck)
	}
	if d.wanted == "" && whole && (d.pins.dropAll() || d.finishing) {
		d.wanted = "what an earlier transition had begun was finished first"
	}
	if d.wanted == "" && whole && len(stuck) == 0 {
		m.dismissBlocked(g)
	}
	if d.wanted == "" {
		m.info("tengine", "notify_crmd: Transition %d status: te_complete", g.TransitionID)
	}
	d.engine, d.deferred, d.canWait, d.lateProbes, d.refresh.until = nil, nil, nil, nil, time.Time{}
}

// sequel returns why the policy engine may have more to do after a graph, or "". Some actions change what it
// decides although they end as expected, and the rest must follow now, not at a recheck when nobody expects it.
func (m *Machine) sequel(g *pengine.Graph, stuck []*pengine.GraphAction) string {
	// The results of a former agent may have been all that kept a resource from starting.
	if slices.ContainsFunc(g.Actions, deletesHistory) && !slices.ContainsFunc(stuck, deletesHistory) {
		return "the history of a resource was deleted"
	}
	for _, cause := range []struct {
		is     func(*pengine.GraphAction) bool
		reason string
	}{
		{m.stoppedFormerAgent, "a resource was stopped by its former agent"},
		{changesCandidates, "an instance of a promotable clone was started or promoted"},
		{stopsSurplus, "surplus instances of a clone were stopped"},
		{m.leavesPromotionOpen, "an instance has recovered from a failed promotion"},
	} {
		if len(stuck) == 0 && slices.ContainsFunc(g.Actions, cause.is) {
			return cause.reason
		}
	}
	return ""
}

func deletesHistory(a *pengine.GraphAction) bool { return a.Operation == "delete" }

// stopsSurplus reports whether an action stops an instance beyond clone-max. The policy engine picks
// those by their order, and places the others by score only afterwards.
func stopsSurplus(a *pengine.GraphAction) bool {
	most := a.Param("CRM_meta_clone_max")
	return a.Kind == pengine.RscOp && a.Operation == "stop" && most != "" && number(a.Param("CRM_meta_clone")) >= number(most)
}

// changesCandidates reports whether an action starts or promotes an instance of a promotable clone. The one
// can be promoted only afterwards, and the starts of other instances may have waited for the other.
func changesCandidates(a *pengine.GraphAction) bool {
	return a.Kind == pengine.RscOp && (a.Operation == "start" || a.Operation == "promote") && a.Param("CRM_meta_promoted_max") != ""
}

// stoppedFormerAgent reports whether an action is a stop that its node has carried out with another agent.
func (m *Machine) stoppedFormerAgent(a *pengine.GraphAction) bool {
	n := m.dc.byName(a.Node)
	if a.Kind != pengine.RscOp || a.Operation != "stop" || a.Primitive == nil || n == nil {
		return false
	}
	rsc := n.hist.rsc[a.Primitive.ID]
	return rsc != nil && !mayBeActive(rsc) && agentIn(rsc) != agentFor(a)
}
