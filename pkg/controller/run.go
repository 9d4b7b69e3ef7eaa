package controller

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/internal/exclusion"
	"github.com/quorate/quorate/pkg/transition"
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
	switch {
	case d.wanted == "" && len(d.awaited) > 0:
		if slices.ContainsFunc(d.awaited, func(key string) bool { _, flies := d.carried[key]; return !flies }) {
			m.want("an awaited operation has ended")
		}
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
	d.wanted, d.awaited = "", nil
	m.info("crmd", "do_pe_invoke: Query of the policy engine, transition %d: %s", m.transition, reason)
	m.blockStops()
	m.reprobe()
	e := Schedule{Serial: m.peSerial, At: m.now, Root: m.banStrays(m.pinMigrations(m.askForRoles(m.sparePrimaries(m.restartRenamedMounts(forPlanning(m.Document())))))), TransitionID: m.transition, cancel: m.planner.begin(m.config)}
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
	g := answer.Graph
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
	if announcements := m.onlyAnnouncements(g); announcements != nil {
		d.finishing = true
		m.transition++
		m.beginTransition(announcements)
		return
	}
	if d.finishing = m.interruptsMigration(g); d.finishing {
		m.info("tengine", "a migration that has begun is finished first, and the policy engine decides again afterwards")
		m.transition++
		m.beginTransition(m.onlyMigrations(g))
		return
	}
	if d.pins.dropUseless(g) {
		m.want("a migration cannot be finished")
		return
	}
	if why := m.unwanted(g); why != "" {
		m.info("tengine", "%s is in flight and changes what was decided from: what is tied to it waits, and the policy engine decides again when its result is known", why)
	}
	m.transition++
	if owed := m.onlyNotifications(g); owed != nil {
		d.finishing = true
		m.beginTransition(owed)
		return
	}
	d.devices = answer.Devices
	d.fencesSelf = slices.ContainsFunc(g.Actions, func(a *pengine.GraphAction) bool {
		return isFencing(a) && a.Node == m.cfg.Self && a.Param("CRM_meta_stonith_action") != "on"
	})
	d.locks = slices.ContainsFunc(g.Actions, func(a *pengine.GraphAction) bool { return a.ShutdownLock > 0 })
	m.relax(g)
	m.goOnMigrating(g)
	if m.rules != nil {
		m.keepTimeouts(g)
		m.noteUnstopped(g)
		m.endMigrations(g)
		m.afterRemovals(g)
		m.afterChanges(g)
		m.afterUnmounts(g)
		m.afterFencing(g)
		m.noteRivals(answer)
		m.stopAsStarted(g)
		m.explainRivals(g)
		m.delayShutdowns(g)
		d.deferred = m.deferStops(g)
		d.canWait = m.canWait(g, d.deferred)
		m.stopOutsideCopies(g)
		d.lateProbes = m.probeBeforeGuests(g)
	}
	m.noteFailedStops(g)
	m.spare(g)
	m.supersede()
	m.unwait(g)
	m.resumeFirst(g)
	if len(d.awaited) > 0 {
		m.withoutAwaited(g, *cmp.Or(answer.ties, new(map[string]pengine.Ties)))
	}
	m.beginTransition(g)
}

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
	d.engine = transition.New(g, limit)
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

// stopsSurplus reports whether an action stops an instance beyond clone-max.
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

func (m *Machine) endTransition() {
	d := m.dc
	m.info("tengine", "run_graph: %v", d.engine)
	if reason, aborted := d.engine.Aborted(); aborted && d.wanted == "" {
		d.wanted = reason
	}
	stuck := d.engine.Stuck() // the same input would give the same graph again
	if !d.engine.Complete() && len(stuck) == 0 && d.wanted == "" {
		d.wanted = "transition " + strconv.Itoa(d.engine.Graph().TransitionID) + " is incomplete"
		d.notBefore = m.now.Add(time.Second)
	}
	whole := len(d.awaited) == 0 // nothing was left out of the plan
	if _, aborted := d.engine.Aborted(); !aborted && !d.finishing && whole && d.engine.Complete() || len(stuck) > 0 {
		m.stalled(stuckSentence(stuck))
		m.probed()
		m.forgetCleared(stuck)
	}
	// The results of a former agent may have been all that kept a resource from starting.
	if deletes := func(a *pengine.GraphAction) bool { return a.Operation == "delete" }; d.wanted == "" &&
		slices.ContainsFunc(d.engine.Graph().Actions, deletes) && !slices.ContainsFunc(stuck, deletes) {
		d.wanted = "the history of a resource was deleted"
	}
	if d.wanted == "" && len(stuck) == 0 && slices.ContainsFunc(d.engine.Graph().Actions, m.stoppedFormerAgent) {
		d.wanted = "a resource was stopped by its former agent"
	}
	if d.wanted == "" && len(stuck) == 0 && slices.ContainsFunc(d.engine.Graph().Actions, changesCandidates) {
		d.wanted = "an instance of a promotable clone was started or promoted"
	}
	// The policy engine picks surplus instances by their order, and places the others by score only
	// afterwards. That must follow now, and not at a recheck when nobody expects it.
	if d.wanted == "" && len(stuck) == 0 && slices.ContainsFunc(d.engine.Graph().Actions, stopsSurplus) {
		d.wanted = "surplus instances of a clone were stopped"
	}
	if d.wanted == "" && len(stuck) == 0 && slices.ContainsFunc(d.engine.Graph().Actions, m.leavesPromotionOpen) {
		d.wanted = "an instance has recovered from a failed promotion"
	}
	if d.wanted == "" && whole && (d.pins.dropAll() || d.finishing) {
		d.wanted = "what an earlier transition had begun was finished first"
	}
	if d.wanted == "" && whole && len(stuck) == 0 {
		m.dismissBlocked(d.engine.Graph())
	}
	if d.wanted == "" {
		m.info("tengine", "notify_crmd: Transition %d status: te_complete", d.engine.Graph().TransitionID)
	}
	d.engine, d.deferred, d.canWait, d.lateProbes, d.refresh.until = nil, nil, nil, nil, time.Time{}
}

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

// patience is how long a result may take: the action's own timeout and delay
// plus cluster-delay for the way there and back.
func (m *Machine) patience(g *pengine.Graph, a *pengine.GraphAction) time.Duration {
	total := time.Minute
	for _, p := range g.Params {
		if p.Name == "cluster-delay" {
			if v, err := cib.ParseInterval(p.Value); err == nil {
				total = v
			}
		}
	}
	if isProbe(a) {
		total += m.stopsInProbe(a.Primitive.ID)
	} else if a.Operation == "stop" && a.Primitive != nil {
		total += lrm.UnmountDelay(a.Primitive.Type)
	}
	return total + timeout(a) + m.startDelay(a)
}

// stopsInProbe is how much longer a probe may take: it waits for the stop of an earlier daemon, and
// stops an active resource that it does not find. cluster-delay covers stops with the default timeout.
func (m *Machine) stopsInProbe(id string) time.Duration {
	const usual = 20 * time.Second
	if m.rules == nil {
		return 0
	}
	return 2 * max(0, m.rules.Resources[configuredName(id)].Stop-usual)
}

func metaMS(a *pengine.GraphAction, name string, def int64) time.Duration {
	v, err := strconv.ParseInt(a.Param(name), 10, 64)
	if err != nil {
		v = def
	}
	return time.Duration(min(v, longestTime.Milliseconds())) * time.Millisecond
}

// longestTime keeps the sums of configured times from overflowing.
const longestTime = 50 * 365 * 24 * time.Hour

// timeout is how long an action may take. Less than a second for a stop is taken for a
// wrong unit, which must not get a node fenced.
func timeout(a *pengine.GraphAction) time.Duration {
	const usual = 20 * time.Second
	t := metaMS(a, "CRM_meta_timeout", usual.Milliseconds())
	if a.Operation == "stop" && t < time.Second {
		return usual
	}
	return t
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
			out[lrm.PreferBuiltin] = "true"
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
	if old := m.dc.inFlight(a.Node, c.Resource, lrm.OpKey(c.Resource, c.Operation, time.Duration(c.IntervalMS)*time.Millisecond)); old != "" {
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

// clearFailures drops the fail counts of a resource on a node, and the failure that its
// history tells of: the policy engine would ask for the same again and again.
func (m *Machine) clearFailures(a *pengine.GraphAction) {
	n := m.dc.byName(a.Node)
	if n == nil {
		return
	}
	name := strings.TrimSuffix(a.Key, "_clear_failcount_0")
	if op := n.hist.failure(name); op != nil {
		m.dc.cleared = append(m.dc.cleared, clearedFailure{n.uname, name, op})
	}
	gone := map[string]*string{}
	for k := range n.attrs {
		if failureOf(k, name) {
			gone[k] = nil
		}
	}
	for k := range gone {
		delete(n.attrs, k)
	}
	if len(gone) > 0 {
		m.touched(n)
		m.setAttrOn(n, gone)
	}
}

// clearedFailure is a failure of a resource on a node.
type clearedFailure struct {
	node, resource string
	op             *cib.Element
}

// sameRun reports whether two entries of one command tell of the same run. Only a recurring
// operation needs the date for that, which shifts when a node corrects its [calendar].
func sameRun(a, b *cib.Element) bool {
	return a.Get("call-id") == b.Get("call-id") && (a.Get("interval") == "0" || a.Get("last-rc-change") == b.Get("last-rc-change"))
}

// forgetCleared takes cleared failures out of the histories. Not before all that was planned
// with them is done: until then nothing else may tell that the resource has to be recovered.
// What they kept from running is planned for then.
func (m *Machine) forgetCleared(stuck []*pengine.GraphAction) {
	cleared := m.dc.cleared
	m.dc.cleared = nil
	for _, c := range cleared {
		n := m.dc.byName(c.node)
		if n == nil || slices.ContainsFunc(stuck, func(a *pengine.GraphAction) bool { return a.Primitive != nil && a.Primitive.ID == c.resource }) {
			continue
		}
		op := n.hist.failure(c.resource)
		if op == nil || op.Get("transition-magic") != c.op.Get("transition-magic") || !sameRun(op, c.op) { // it has failed again
			continue
		}
		n.hist.cancel(c.resource, op.ID())
		m.touched(n)
		if m.dc.wanted == "" {
			m.dc.wanted = "a failure of " + c.resource + " is forgotten"
		}
		if lastOp(n.hist.rsc[c.resource]).Get(neverRanAttribute) != "" && op.Get("operation") == "monitor" {
			// No agent has ever looked here: probe again before it starts anywhere.
			n.hist.forget(c.resource)
			m.keepCarried(n, c.resource)
			m.send(n.uname, &message{Kind: msgForget, Resource: c.resource})
			continue
		}
		m.send(n.uname, &message{Kind: msgForgetFailure, Resource: c.resource, TransitionKey: c.op.Get("transition-key")})
	}
}
