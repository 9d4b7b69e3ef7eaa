package controller

import (
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/fencing/devices"
)

// strike is the work of the DC to fence one node by devices: step by step, the orders
// of a step one after the other, each by the first member that can. It outlives the
// transition that wanted it, and the view.
type strike struct {
	target, action string
	client, origin string
	steps          [][]fencing.Order
	failures       []string // what went wrong in this attempt
	attempts       int      // that failed
	limit          int      // of them, for those that the cluster itself makes
	again          time.Time
	cause          *pengine.GraphAction // what wanted it first, nil for a client

	// wanted tells that the running transition waits for it. Nobody is shot whom nothing
	// wants down any more, unless it is firm: somebody has asked for it, or a device has
	// done its part already.
	wanted, firm bool
	// lost tells that the target was no member when it began; undo are the orders that
	// switch on what devices have switched off since.
	lost bool
	undo []fencing.Order
	// unproven tells that the target's daemon has started since it began, perhaps after the device had acted.
	unproven bool
	// devices are those from which the cluster has made its steps. plan has the steps of this
	// attempt whole, beginning with those that have failed.
	devices *devices.Config
	plan    [][]fencing.Order
	// begin is when the delay is over. A strike is queued while it waits for that, for a
	// device that is busy, or for being wanted.
	begin  time.Time
	queued bool
	// delayed is the longest delay of a level that begin includes.
	delayed time.Duration

	// The order that is out: its key, who has it, until when he may take, and who
	// else could.
	key      string
	at       string
	deadline time.Time
	others   []string
	// superseded is the key of an order whose level was edited after it had gone out.
	superseded string

	// done is when the devices had the target down, life whose end that is.
	done time.Time
	life uint64
}

// longestTick is the time between two ticks beyond which the daemon was paused.
const longestTick = 5 * time.Second

// believed is how long a member that a device has fenced may still count as one.
func (m *Machine) believed() time.Duration { return max(time.Minute, 2*m.cfg.Deadtime) }

// How long the DC waits before it asks devices again that have failed; twice as long
// each time. After stonith-max-attempts it waits for the cluster-recheck-interval.
const (
	retryFirst   = 5 * time.Second
	retryLongest = 5 * time.Minute
)

// failed reports whether the devices have failed and none is at work.
func (s *strike) failed() bool { return s.attempts > 0 && s.key == "" && !s.queued && s.done.IsZero() }

// waits is a sentence on how far the work is.
func (s *strike) waits(m *Machine) string {
	switch {
	case !s.done.IsZero():
		return fmt.Sprintf("the fence devices report success; %s counts as down once nothing is heard of it", s.target)
	case s.key != "":
		o := s.steps[0][0]
		return fmt.Sprintf("%s is asked for %s of %s, by %s", o.Device, o.Action, s.target, s.at)
	case s.queued && m.now.Before(s.begin) && m.reprieve(s.target) > 0:
		return fmt.Sprintf("%s was missing when quorum formed, and has %v to appear", s.target, s.begin.Sub(m.now).Round(time.Second))
	case s.queued && m.now.Before(s.begin) && m.peerDelay > 0 && s.attempts == 0 && !s.firm:
		cause := "priority-fencing-delay"
		if m.priorityDelay() <= 0 {
			cause = "the delay that keeps a pair from fencing both nodes"
		}
		return fmt.Sprintf("%s gives %s another %v", cause, s.target, s.begin.Sub(m.now).Round(time.Second))
	case s.queued && m.now.Before(s.begin):
		return fmt.Sprintf("%s has a delay of %v for %s", s.steps[0][0].Device, s.begin.Sub(m.now).Round(time.Second), s.target)
	case s.queued && m.givesWay(s):
		return fmt.Sprintf("this node is to be fenced itself, so it leaves %s time to do that", s.target)
	case s.queued && m.awaitsReturn(s):
		return s.target + " does not count as dead on every member, and may yet rejoin"
	case s.queued:
		return fmt.Sprintf("%s is busy with another node", s.steps[0][0].Device)
	}
	left := fmt.Sprintf("they are asked again in %v", s.again.Sub(m.now).Round(time.Second))
	if s.again.IsZero() {
		left = "they are not asked again"
	}
	if s.attempts >= s.limit {
		left = fmt.Sprintf("after %d attempts (stonith-max-attempts) %s", s.attempts, left)
	}
	return fmt.Sprintf("the fence devices have failed: %s; %s; once it is off, confirm that with: quorate fence confirm %s", strings.Join(s.failures, "; "), left, s.target)
}

// chance is a part of a span: another for each node and each time.
func (m *Machine) chance(span time.Duration) time.Duration {
	h := fnv.New64a()
	fmt.Fprint(h, m.cfg.TransitionerID, m.strikeSerial, m.transition)
	return time.Duration(rand.New(rand.NewPCG(h.Sum64(), 0)).Int64N(int64(max(span, 0)) + 1))
}

// take has the steps done for the present client.
func (s *strike) take(steps [][]fencing.Order) {
	s.steps = make([][]fencing.Order, len(steps))
	for i := range steps {
		s.steps[i] = slices.Clone(steps[i])
		for k := range steps[i] {
			s.steps[i][k].Client, s.steps[i][k].Origin = s.client, s.origin
		}
	}
}

// strike begins the work, and reports whether there is any. The delay comes on top of
// that of the first level; a later one waits only for what its own is longer.
func (m *Machine) strike(s *strike, steps [][]fencing.Order, delay time.Duration) bool {
	if len(steps) == 0 {
		return false
	}
	s.plan = steps
	s.take(steps)
	o := &s.steps[0][0]
	if s.attempts == 0 || !m.view.Apart { // see [Machine.turn]
		delay, s.delayed = delay+o.Least, 0
	}
	s.begin, s.delayed = m.now.Add(delay+m.chance(o.Most-o.Least)), max(s.delayed, o.Most)
	s.failures, s.life, s.firm = nil, m.lives[s.target], s.client != fencingClient
	m.strikes[s.target], s.lost, s.devices = s, !m.view.Has(s.target), m.dc.devices
	m.info("tengine", "te_fence_node: Executing %s fencing operation on %s (timeout=%d)", s.action, s.target, o.Timeout.Milliseconds())
	m.order(s)
	return true
}

// order gives the next order to the members that can carry it out, one after the other:
// first one that is at it for an older DC, then where the device is active, then the DC,
// then any. A node does not fence itself, but lets itself in again. It does not switch its own power on:
// if it were lost meanwhile, nobody would know when that call ends.
func (m *Machine) order(s *strike) {
	if m.followDevices(s); len(s.steps) == 0 {
		m.attemptFailed(s)
		return
	}
	o := &s.steps[0][0]
	if o.Most > s.delayed { // the halves of a pair race anew at each level
		least := max(o.Least, s.delayed)
		s.begin, s.delayed = later(s.begin, m.now).Add(least-s.delayed+m.chance(o.Most-least)), o.Most
	}
	if s.queued = !s.wanted && !s.firm || m.now.Before(s.begin) || m.busy(o) || m.awaitsReturn(s) || m.givesWay(s); s.queued {
		return
	}
	s.others = nil
	add := func(n string) {
		if m.view.Has(n) && !slices.Contains(s.others, n) && !slices.Contains(o.Banned, n) && (n != s.target || s.action == "on" && s.client != recallClient) {
			s.others = append(s.others, n)
		}
	}
	for _, n := range m.mayBeSwitchingOn(s) {
		add(n)
	}
	add(m.dc.striking[o.Name()])
	if s.action == "on" {
		add(s.target)
	}
	for _, n := range o.On {
		add(n)
	}
	add(m.cfg.Self)
	for _, mem := range m.view.Members {
		add(mem.Name)
	}
	if o.Action == "on" && fencing.Reserves(o.Agent) { // another node would register itself under the target's key
		if s.others = nil; m.view.Has(s.target) {
			s.others = []string{s.target}
		}
	}
	if len(s.others) == 0 {
		m.orderFailed(s, "no member may use "+o.Device+" for it")
		return
	}
	m.hand(s)
}

// busy reports whether a device does as much as it can at a time (pcmk_action_limit).
func (m *Machine) busy(o *fencing.Order) bool {
	n := 0
	for _, s := range m.strikes {
		if s.key != "" && s.steps[0][0].Device == o.Device {
			n++
		}
	}
	return o.Limit > 0 && n >= o.Limit
}

// hand gives the order to the next member.
func (m *Machine) hand(s *strike) {
	o := &s.steps[0][0]
	s.at, s.others = s.others[0], s.others[1:]
	m.strikeSerial++
	s.key = m.cfg.TransitionerID + ":" + strconv.FormatUint(m.strikeSerial, 10)
	s.deadline = m.now.Add(o.Patience())
	s.endReboot(o)
	m.bar(o)
	m.info("stonith-ng", "Requesting that %s perform %q action targeting %s using %s", s.at, o.Action, o.Target, o.Device)
	m.send(s.at, &message{Kind: msgFence, TransitionKey: s.key, Order: o})
}

// struck takes the end of an order, "" for success.
func (m *Machine) struck(key, failure string) {
	var s *strike
	for _, x := range m.strikes {
		if x.key == key {
			s = x
		}
	}
	if s == nil || m.dc == nil {
		return
	}
	o := &s.steps[0][0]
	if failure != "" {
		m.orderFailed(s, failure)
		return
	}
	m.info("stonith-ng", "Operation %q targeting %s using %s by %s: OK", o.Action, o.Target, o.Device, s.at)
	// A member that still has a power supply may recover, so its fencing goes on only while it is wanted.
	s.key, s.firm = "", s.firm || s.lost || o.Unfences || o.Action == "on"
	if s.steps[0] = s.steps[0][1:]; len(s.steps[0]) == 0 {
		m.fenced(s, o.Unfences)
		return
	}
	s.noteSwitchedOff(o)
	if m.recall(s) {
		return
	}
	if m.order(s); !s.wanted && !s.firm {
		m.want("a device has done its part in the fencing of " + s.target) // which decides whether it goes on
	}
}

// orderFailed tries the next member, then the next step; if nothing is left the
// attempt has failed.
func (m *Machine) orderFailed(s *strike, failure string) {
	o, superseded := &s.steps[0][0], s.key != "" && s.key == s.superseded
	s.key = ""
	m.warn("stonith-ng", "%s of %s by %s failed: %s", o.Action, o.Target, o.Device, failure)
	if superseded && o.Action == "off" { // it may have acted, and its member switches nothing on
		s.noteSwitchedOff(o)
	}
	if m.recall(s) {
		return
	}
	if !s.wanted && !s.firm {
		if m.switchOnAgain(s) {
			return
		}
		m.endStrike(s)
		m.want("the fencing of " + s.target + " was given up") // which removes its pending entry
		return
	}
	if m.followDevices(s) || superseded { // if the edit was taken back, the call is repeated
		s.firm = false
		m.order(s)
		return
	}
	if len(s.others) > 0 {
		m.hand(s)
		return
	}
	s.failures = append(s.failures, failure)
	s.firm = s.client != fencingClient
	s.steps = s.steps[1:]
	m.order(s)
}

// attemptFailed ends an attempt that has no step left.
func (m *Machine) attemptFailed(s *strike) {
	if len(s.failures) == 0 {
		s.failures = []string{"the devices that could reach it have been removed"}
	}
	s.queued, s.firm = false, s.client != fencingClient
	s.attempts++
	wait := max(min(retryFirst<<min(s.attempts-1, 10), retryLongest), 2*m.turn(s))
	if s.attempts >= s.limit {
		wait = m.interval("cluster-recheck-interval", recheckInterval)
	}
	if s.again = (time.Time{}); wait > 0 {
		s.again = m.now.Add(wait)
	}
	m.record(s, fencing.Failed, strings.Join(s.failures, "; "))
	if s.client != fencingClient { // who asked may ask again
		m.warn("tengine", "tengine_stonith_callback: %s of %s failed: %s", s.action, s.target, strings.Join(s.failures, "; "))
		m.endStrike(s)
		return
	}
	m.warn("tengine", "tengine_stonith_callback: %s of %s failed: %s", s.action, s.target, s.waits(m))
	m.reconsider(s.target)
}

// turn is the delay by which one half of a pair may follow the other in fencing it. Both retry without
// that delay and at least twice as far apart, so that a retry of one does not meet a call of the other.
func (m *Machine) turn(s *strike) (delay time.Duration) {
	if !m.view.Apart || m.dc.devices == nil {
		return 0
	}
	for _, node := range []string{m.cfg.Self, s.target} {
		for _, step := range m.dc.devices.Orders(node, s.action) {
			delay = max(delay, step[0].Least)
		}
	}
	return delay + m.lead(s.target, s.action)
}

// endStrike forgets a strike; if the cluster wants the node down or in again, it begins one
// of its own.
func (m *Machine) endStrike(s *strike) {
	delete(m.strikes, s.target)
	m.reconsider(s.target)
}

// resumeStrikes asks again, in a new view, for what is under way: who has ended it
// meanwhile says so once more.
func (m *Machine) resumeStrikes() {
	m.unwantStrikes()
	for _, target := range slices.Sorted(maps.Keys(m.strikes)) {
		if s := m.strikes[target]; s.key != "" && m.view.Has(s.at) {
			rejoined := s.lost && s.client == fencingClient && m.view.Has(target)
			m.send(s.at, &message{Kind: msgFence, TransitionKey: s.key, Order: &s.steps[0][0], Rejoined: rejoined, Superseded: s.superseded == s.key})
		}
	}
}

// reconsider looks anew at the fencing operations on a node that wait.
func (m *Machine) reconsider(target string) {
	if m.dc == nil || m.dc.engine == nil {
		return
	}
	g := &m.dc.gate
	concerns := func(a *pengine.GraphAction) bool { return a.Node == target }
	waiting := slices.DeleteFunc(slices.Clone(g.parked), func(a *pengine.GraphAction) bool { return !concerns(a) })
	if len(waiting) == 0 {
		return
	}
	g.parked = slices.DeleteFunc(g.parked, concerns)
	for _, a := range waiting {
		m.fence(a)
	}
	m.advance()
}

// record remembers how a strike ended.
func (m *Machine) record(s *strike, status, reason string) {
	m.fences.Add(m.withLastFailure(fencing.Event{Target: s.target, Action: s.action, Status: status, Delegate: s.at, Client: s.client, Origin: s.origin, Reason: reason, Completed: m.now.Unix()}))
	m.tellFencing()
}

// fenced is what happens when the devices have done everything. What a lost node ran
// may start; a member is waited for until it is lost. storage tells that the last device
// has only cut it off.
func (m *Machine) fenced(s *strike, storage bool) {
	m.info("tengine", "tengine_stonith_callback: %s of %s by %s: OK", s.action, s.target, s.at)
	e := fencing.Event{Target: s.target, Action: s.action, Delegate: s.at, Client: s.client, Origin: s.origin}
	switch {
	case s.action == "on":
		if storage {
			m.fences.SetBarred(s.target, false)
		}
		m.record(s, fencing.Success, "")
		m.unfenced(s)
		m.endStrike(s)
	case s.unproven:
		m.record(s, fencing.Success, "")
		m.endStrike(s)
	case m.view.Has(s.target):
		s.done = m.now
		m.shot[s.target] = shot{life: s.life, view: m.view.Instance.Number, at: m.now, storage: storage}
		m.record(s, fencing.Success, "")
		m.do(Fenced{m.fences.Events[0]})
		m.reconsider(s.target)
	default:
		delete(m.strikes, s.target)
		m.letGo(m.withLastFailure(e))
		m.settleFencing(s.target)
	}
}

// unfenced notes on a node that devices have let it in again, and by which definition
// of theirs: the policy engine asks for that.
func (m *Machine) unfenced(s *strike) {
	n := m.dc.byName(s.target)
	if n == nil {
		return
	}
	attrs := map[string]*string{unfencedAttr: ptr(itoa64(m.now.Unix()))}
	if a := s.cause; a != nil {
		attrs["#digests-all"], attrs["#digests-secure"] = ptr(a.Param("CRM_meta_digests_all")), ptr(a.Param("CRM_meta_digests_secure"))
	}
	m.settle(func(a *pengine.GraphAction) bool {
		return a.Node == s.target && a.Param("CRM_meta_stonith_action") == "on"
	})
	for _, k := range slices.Sorted(maps.Keys(attrs)) {
		m.dcAttr(n, k, attrs[k])
	}
	m.setAttrOn(n, attrs)
}

// strikeTick goes on with what waits for time: answers that do not come, and attempts that
// are due. A member that lives on though devices have reported its end shows that they
// do not tell the truth.
func (m *Machine) strikeTick() {
	pause := m.now.Sub(m.strikesSeen)
	m.strikesSeen = m.now
	for _, target := range slices.Sorted(maps.Keys(m.strikes)) {
		s := m.strikes[target]
		// A daemon that was paused could not notice that the member has gone, so that time does not count.
		if !s.done.IsZero() && pause > longestTick {
			s.done = s.done.Add(min(pause, m.now.Sub(s.done)))
		}
		// Nor could it notice that the member has rebooted, which would make a retry needless.
		if s.failed() && !s.again.IsZero() && pause > longestTick && m.view.Has(target) {
			s.again = later(s.again, m.now.Add(m.cfg.Deadtime))
		}
		switch {
		case s.key != "" && (!m.now.Before(s.deadline) || !m.view.Has(s.at)):
			m.orderFailed(s, s.at+" does not answer")
		case s.key != "", s.done.IsZero() && m.recall(s):
		case s.queued:
			m.order(s)
		case !s.done.IsZero() && m.now.Sub(s.done) > m.believed():
			delete(m.strikes, target)
			if m.view.Has(target) && m.lives[target] == s.life {
				m.warn("tengine", "%s lives on, though the fence devices have reported %s of it: check what they switch; they are asked again only if the cluster needs %[1]s fenced", target, s.action)
				m.fences.Refute(target, s.life, target+" was not down: it lives on")
				m.tellFencing()
				m.readmit(target)
				m.want(target + " was not fenced")
			}
		case s.failed() && !s.again.IsZero() && !m.now.Before(s.again) && s.wanted && m.dc.devices != nil:
			if !m.strike(s, m.dc.devices.Orders(target, s.action), 0) {
				m.endStrike(s)
			}
		}
	}
}
