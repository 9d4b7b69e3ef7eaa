package controller

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// obey carries out a message of the DC.
func (m *Machine) obey(msg *message) {
	if m.view.DC == m.cfg.Self {
		m.calendar = calendar{} // its own message may have waited through a hang, which is no difference of calendars
	} else if msg.Calendar != 0 {
		m.calendar.compare(m.now, time.UnixMilli(msg.Calendar), m.view.Instance)
	}
	if msg.Round < m.round {
		return // the DC has asked anew since, and counts on the answer
	}
	m.round = msg.Round
	switch msg.Kind {
	case msgJoinOffer:
		m.shownSerial = 0 // the DC starts again with a whole status
		m.send(m.view.DC, m.joinRequest(msg.Digests))
	case msgJoinAck:
		m.offered, m.admitted = true, true
		m.takeFencing(msg.Fencing)
		m.outlived()
		if m.dc == nil {
			m.to(NotDC, "I_NOT_DC", "C_HA_MESSAGE", "do_cl_join_finalize_respond")
			m.refreshed()
		}
		for _, k := range slices.Sorted(maps.Keys(m.uncounted)) {
			// The history goes with it as it is now: what was so then may be over.
			again := *m.uncounted[k]
			again.Resources = m.resourceText(again.Resource)
			m.send(m.view.DC, &again)
		}
		if m.leaving {
			m.askShutdown()
		}
	case msgCommand:
		if msg.Command == nil {
			m.warn("crmd", "a command of %s without an operation is dropped", m.view.DC)
			return
		}
		m.command(msg.Command)
	case msgAttrSet:
		for k, v := range msg.Attrs {
			if v != nil {
				v = ptr(m.calendar.fromDC(k, *v))
			}
			m.setAttr(k, v)
			delete(m.uncounted, k)
		}
	case msgStatus:
		m.takeStatus(msg)
	case msgForgetFailure:
		// One that came since is another.
		if op := m.hist.failure(msg.Resource); op != nil && op.Get("transition-key") == msg.TransitionKey {
			m.hist.cancel(msg.Resource, op.ID())
		}
	case msgFencing:
		m.takeFencing(msg.Fencing)
		m.outlived()
	case msgFence:
		if msg.Order != nil {
			m.take(msg.TransitionKey, msg.Order, msg.Rejoined)
			if d := m.duties[msg.Order.Name()]; msg.Superseded && d != nil && d.key == msg.TransitionKey {
				d.superseded = true
			}
		}
	case msgHandOver:
		m.handingOver = m.view.DC
		m.confirmHandOver()
	case msgDoShutdown:
		if m.leaving {
			m.leave()
		}
	}
}

// refreshed tells that the DC has the attributes of this node, which came with the
// request.
func (m *Machine) refreshed() { m.info("attrd", "attrd_local_callback: Sending full refresh") }

func (m *Machine) joinRequest(offered []byte) *message {
	req := &message{Kind: msgJoinRequest, Round: m.round, TakesDeltas: true, Expects: true, UUID: m.cfg.UUID, Leaving: m.leaving, OwnStops: m.ownStops, Attrs: map[string]*string{}, Fencing: m.fences.Clone(), Tickets: m.tickets, Striking: m.striking(), Struck: m.ended(), Owed: maps.Clone(m.owed)}
	if m.candidate != nil {
		req.Candidate = m.cfg.Candidate
	}
	all := map[string]bool{}
	for n := range m.hist.rsc {
		all[n] = true
	}
	for key, o := range m.flight {
		all[o.Resource] = true
		if req.Timeouts == nil {
			req.Timeouts = map[string]int64{}
		}
		req.Timeouts[key] = (o.Timeout + o.StartDelay).Milliseconds()
	}
	m.report(req, slices.Sorted(maps.Keys(all)), offered)
	// Without the attribute the policy engine takes a leaving node for one that has not joined yet.
	// It would not probe there, and could promote a second instance.
	if m.leaving && m.attrs["shutdown"] == "" {
		m.attrs["shutdown"] = itoa64(m.now.Unix())
	}
	for k, v := range m.attrs {
		req.Attrs[k] = ptr(m.calendar.toDC(k, v))
	}
	return req
}

func (m *Machine) command(c *Command) {
	ms := func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
	switch c.Operation {
	case "cancel":
		m.hist.cancel(c.Resource, lrmcore.OpKey(c.Resource, c.CancelOp, ms(c.IntervalMS)))
		m.do(Cancel{c.Resource, c.CancelOp, ms(c.IntervalMS)})
		m.send(m.view.DC, &message{Kind: msgResult, TransitionKey: c.TransitionKey,
			OpKey:    lrmcore.OpKey(c.Resource, c.CancelOp, ms(c.IntervalMS)),
			Resource: c.Resource, Resources: m.resourceText(c.Resource)})
		return
	case "delete":
		m.hist.forget(c.Resource)
		m.do(Forget{c.Resource})
		if gone := m.forgetFailures(c.Resource, ""); len(gone) > 0 { // they were another agent's
			m.send(m.view.DC, &message{Kind: msgAttr, Attrs: gone})
		}
		m.send(m.view.DC, &message{Kind: msgResult, TransitionKey: c.TransitionKey,
			OpKey: c.Resource + "_delete_0", Resource: c.Resource})
		return
	}
	op := lrmcore.Op{
		Resource: c.Resource, Class: c.Class, Provider: c.Provider, Type: c.Type,
		Name: c.Operation, Interval: ms(c.IntervalMS), Timeout: ms(c.TimeoutMS),
		StartDelay: ms(c.StartDelayMS), Params: c.Params, TransitionKey: c.TransitionKey,
	}
	if m.rules != nil && m.removed(op.Resource) { // a DC that has started since the removal cannot know
		op.Timeout = max(op.Timeout, m.lastTimeout(op.Resource, op.Name))
	}
	if presumes(&op) && c.OwnStops != nil && *c.OwnStops < m.ownStops {
		// It may be about what has been stopped, or need it.
		m.tellOwnStops()
		m.Refused(m.now, &op, "the command was given before the DC knew of all stops at the end of this node's lease")
		return
	}
	m.addFlight(op)
	m.owed.open(c)
	m.info("crmd", "do_lrm_rsc_op: Performing op=%s key=%s", op.Key(), c.TransitionKey)
	m.do(Execute{op, m.view.Instance})
}

func (m *Machine) addFlight(op lrmcore.Op) {
	m.endFlight(op.TransitionKey)
	m.flight[op.TransitionKey] = op
	m.flightKeys[op.Resource] = append(m.flightKeys[op.Resource], op.TransitionKey)
	slices.Sort(m.flightKeys[op.Resource])
}

func (m *Machine) endFlight(key string) {
	resource := m.flight[key].Resource
	delete(m.flight, key)
	if rest := slices.DeleteFunc(m.flightKeys[resource], func(k string) bool { return k == key }); len(rest) > 0 {
		m.flightKeys[resource] = rest
	} else {
		delete(m.flightKeys, resource)
	}
}

// resourceText returns what this node knows of a resource as an lrm_resource
// element, what is in flight included, or nothing.
func (m *Machine) resourceText(resource string) []string {
	e := m.resourceElement(resource)
	if e == nil {
		return nil
	}
	text := compact(e)
	m.digestsOf(ownHistory, len(m.hist.rsc)).note(e, digestOf(text))
	return []string{text}
}

func (m *Machine) resourceElement(resource string) *cib.Element {
	e := m.hist.rsc[resource]
	for _, key := range m.flightKeys[resource] {
		if o := m.flight[key]; remembered(&o) && !m.cfg.Secretive {
			e = merged(e, pendingRecord(m.cfg.Self, &o, pendingCall))
		}
	}
	if e == nil {
		return nil
	}
	return m.calendar.history(e)
}

// remembered tells whether an operation belongs to the history: a notification
// or announcement says nothing about the state of the resource.
func remembered(o *lrmcore.Op) bool { return o.Name != "notify" && o.Name != lrmcore.Incoming }

// pendingCall is the call-id of what is in flight: after everything that ended.
const pendingCall = 1 << 30

// Result takes the result of an operation from the local resource manager.
func (m *Machine) Result(now time.Time, r *lrmcore.Result) {
	if r.Op.TransitionKey == cleanupProbeKey {
		m.now = now
		m.endCleanup(r)
		return
	}
	if r.Status == lrmcore.Cancelled {
		if _, began := m.flight[r.Op.TransitionKey]; began { // withdrawn before its first result
			m.Refused(now, &r.Op, "it was cancelled before it had a result")
		}
		return
	}
	m.now = now
	r.CallID += m.callsBefore
	m.endFlight(r.Op.TransitionKey)
	own := r.Op.TransitionKey == ""
	if own && countsAsStop(r.Op.Name) {
		m.ownStops++
	}
	e := m.hist.inOrder(m.markSingle(r, record(m.cfg.Self, r)))
	if r.Op.Interval == 0 && r.RC == lrmcore.OK && (r.Op.Name == "stop" || own && r.Op.Name == "demote") {
		// What was repeated while it ran is over.
		m.dropRecurring(r.Op.Resource)
	}
	if remembered(&r.Op) {
		m.hist.merge(e)
	}
	m.noteUntried(r)
	m.restoreFailure(r)
	m.noteRole(r)
	m.followPrimaries(r)
	m.owed.settle(r.Op.Resource, r.Op.Name, r.Op.Params)
	m.info("crmd", "process_lrm_event: LRM operation %s (call=%d, rc=%d, status=%d) complete",
		r.Op.Key(), r.CallID, r.RC, int(r.Status))
	if failed(r.Op.Name, r.RC, int(r.Status), targetRC(r.Op.TransitionKey)) {
		switch {
		case r.Status == lrmcore.TimedOut:
			m.warn("crmd", "process_lrm_event: LRM operation %s Timed Out (timeout=%dms): %s", r.Op.Key(), r.Op.Timeout.Milliseconds(), r.ExitReason)
		case r.ExitReason != "":
			m.warn("crmd", "process_lrm_event: LRM operation %s failed (rc=%d): %s", r.Op.Key(), r.RC, r.ExitReason)
		}
	}
	report := &message{Kind: msgResult, TransitionKey: r.Op.TransitionKey,
		OpKey: r.Op.Key(), Operation: r.Op.Name, IntervalMS: r.Op.Interval.Milliseconds(),
		RC: r.RC, Status: int(r.Status), OwnStops: m.ownStops, Resource: r.Op.Resource,
		Resources: m.resourceText(r.Op.Resource)}
	if attr := report.failCount(); attr != "" {
		m.uncounted[attr] = report
	}
	if m.view.Quorum {
		m.send(m.view.DC, report)
	}
	m.do(StatusChanged{})
}

// noteUntried records a stop after a start that was never tried. The node holds nothing, so it would not stop
// the resource at the end of a lease, and the failed start would pass for a second copy when it rejoins.
func (m *Machine) noteUntried(r *lrmcore.Result) {
	if r.Op.Name != "start" || !r.Op.NeverRan {
		return
	}
	m.callsBefore++
	stop := lrmcore.Result{Op: r.Op, CallID: r.CallID + 1, LastRun: r.LastRun, LastRCChange: r.LastRCChange}
	stop.Op.Name = "stop"
	m.hist.merge(record(m.cfg.Self, &stop))
}

func (m *Machine) dropRecurring(resource string) {
	old := m.hist.rsc[resource]
	if old == nil {
		return
	}
	var kept []*cib.Element
	for _, c := range old.Children {
		if c.Get("interval") == "0" || c.ID() == resource+"_last_failure_0" {
			kept = append(kept, c)
		}
	}
	m.hist.set(old.WithChildren(kept...))
}

// Refused takes the news that an operation was not executed because this node
// may not run resources now. Nothing was done, so nothing is recorded.
func (m *Machine) Refused(now time.Time, op *lrmcore.Op, reason string) {
	m.now = now
	m.endFlight(op.TransitionKey)
	m.warn("crmd", "%s refused: %s", op.Key(), reason)
	if m.view.Quorum {
		m.send(m.view.DC, &message{Kind: msgResult, TransitionKey: op.TransitionKey,
			OpKey: op.Key(), Resource: op.Resource, Resources: m.resourceText(op.Resource), Refused: reason, OwnStops: m.toldStops})
	}
}

// Attribute takes a new value of a transient attribute of this node from the
// attribute manager; nil deletes it.
func (m *Machine) Attribute(now time.Time, name string, value *string) {
	m.now = now
	m.setAttr(name, value)
	if m.view.Quorum {
		if value != nil {
			value = ptr(m.calendar.toDC(name, *value))
		}
		m.send(m.view.DC, &message{Kind: msgAttr, Attrs: map[string]*string{name: value}})
	}
	m.do(StatusChanged{})
}

func (m *Machine) setAttr(name string, value *string) {
	if value == nil {
		delete(m.attrs, name)
	} else {
		m.attrs[name] = *value
	}
}
