package controller

import (
	"errors"
	"fmt"
	"maps"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// world is a cluster of machines in virtual time: messages arrive in order,
// operations take their time, the policy engine is the real one.
type world struct {
	unheard string // a member that misses its heartbeats

	machines   map[string]uint32 // for the views
	deviceLag  time.Duration     // added to the time that a fence device takes
	certifyLag time.Duration     // how long a certificate takes
	// beforeEdit runs before the nodes get a new configuration, which is when a daemon reads the rules.
	beforeEdit func()

	succeeds map[string][]string // what the orderings come to, for publish
	epochs   exclusion.Epochs    // as of the last publish

	t       *testing.T
	now     time.Time
	nodes   map[string]*worldNode
	queue   []func()
	timers  []worldTimer
	config  *cib.Element
	lost    map[string]bool // nodes outside the view
	expired map[string]bool // of the lost ones: their lease has run out
	number  uint64
	quorum  bool
	apart   bool // the lost nodes may have a quorum of their own
	log     []string
	starts  []string // "rsc node" in the order of execution

	flying, most int // operations that run now, and at most ran at a time

	shared map[string]bool // resources that may run on several nodes
	// power is what fence devices do, half a second after they were asked.
	power   func(on string, o *fencing.Order) error
	strikes []string // "order at node" as they came
	// onSchedule is called while the policy engine works.
	onSchedule func()
	traits     *lrmcore.Traits // of all agents
	flood      int
	onAddNode  func(AddNode)
	onImport   func(Import)
	onForget   func(ForgetTicket)
	// hold keeps a message from its receiver if it says so.
	hold func(from string, e Send) bool
}

type worldTimer struct {
	at time.Time
	f  func()
}

type worldNode struct {
	name      string
	life      uint64
	m         *Machine
	up        bool
	running   map[string]bool
	calls     int
	fail      map[string]int // op key to rc
	refuse    string         // a reason to refuse starts
	releasing string         // a resource that the node is stopping by itself
	left      bool
	reset     bool                  // its machine is reset once nothing runs there
	ahead     time.Duration         // of its calendar
	ops       map[string]lrmcore.Op // the newest of each kind
	at        map[string]time.Time  // and when it was commanded
	hang      map[string]bool       // operations that never answer
	stuck     map[string]bool       // resources with such an operation
	slow      map[string]time.Duration
	busy      map[string]time.Time // by resource: when its last operation ends
	spared    map[string]bool      // strikes that are given up
}

const worldCIB = `<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
<resources><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr">
<instance_attributes id="ip-p"><nvpair id="ip-p-ip" name="ip" value="10.0.0.1"/></instance_attributes>
<operations><op id="ip-m" name="monitor" interval="5s" timeout="5s"/></operations></primitive></resources>
<constraints><rsc_location id="l1" rsc="ip" node="n1" score="200"/></constraints>
</configuration></cib>`

func newWorld(t *testing.T, names ...string) *world {
	root, err := cib.Parse([]byte(worldCIB), "world")
	if err != nil {
		t.Fatal(err)
	}
	w := &world{t: t, now: time.Unix(1_000_000, 0), nodes: map[string]*worldNode{}, config: root,
		lost: map[string]bool{}, expired: map[string]bool{}}
	for _, n := range names {
		w.boot(n)
	}
	return w
}

func (w *world) boot(name string) {
	old := w.nodes[name]
	n := &worldNode{name: name, up: true, running: map[string]bool{}, fail: map[string]int{}, hang: map[string]bool{}, stuck: map[string]bool{}, slow: map[string]time.Duration{}, busy: map[string]time.Time{}, spared: map[string]bool{}, ops: map[string]lrmcore.Op{}, at: map[string]time.Time{},
		m: New(Config{Self: name, UUID: "uuid-" + name, TransitionerID: "te-" + name})}
	n.life = 1
	if old != nil {
		n.calls, n.life = old.calls, old.life+1
	}
	w.nodes[name] = n
	n.m.Configuration(w.now, w.config)
}

// clock is what the calendar of a node shows.
func (w *world) clock(n *worldNode) time.Time { return w.now.Add(n.ahead) }

// view installs a new view of the nodes that are up and not lost; the first of
// the given order is its DC.
func (w *world) view(members ...string) {
	w.number++
	v := ccm.View{Quorum: w.quorum || len(members)*2 > len(w.nodes), Event: "OC_EV_MS_NEW_MEMBERSHIP",
		Instance: ccm.Instance{Number: w.number, Proposer: members[0]}, Reason: "test", Machines: w.machines}
	if v.Quorum {
		v.DC = members[0]
	}
	in := map[string]bool{}
	for _, n := range members {
		in[n] = true
		v.Members = append(v.Members, ccm.Member{Name: n, Incarnation: w.nodes[n].life})
	}
	for n := range w.nodes {
		if !in[n] {
			v.Lost = append(v.Lost, n)
		}
	}
	sort.Strings(v.Lost)
	v.Apart = w.apart && len(v.Lost) > 0
	for _, n := range members {
		w.nodes[n].m.View(w.clock(w.nodes[n]), v)
	}
	w.settle()
}

// settle lets everything happen that needs no time.
func (w *world) settle() {
	for again := true; again; {
		again = false
		for _, name := range w.names() {
			n := w.nodes[name]
			for _, e := range n.m.Effects() {
				again = true
				w.effect(n, e)
			}
		}
		q := w.queue
		w.queue = nil
		for _, f := range q {
			again = true
			f()
		}
	}
}

func (w *world) names() []string {
	var out []string
	for n := range w.nodes {
		out = append(out, n)
	}
	sort.Strings(out)
	return out
}

// pass lets time pass in steps of 10 ms.
func (w *world) pass(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); {
		w.now = w.now.Add(10 * time.Millisecond)
		var due []worldTimer
		rest := w.timers[:0:0]
		for _, t := range w.timers {
			if t.at.After(w.now) {
				rest = append(rest, t)
			} else {
				due = append(due, t)
			}
		}
		w.timers = rest
		for _, t := range due {
			t.f()
		}
		for _, name := range w.names() {
			if w.nodes[name].up {
				w.nodes[name].m.CheckFenced(w.clock(w.nodes[name]), func(node string) bool { return w.nodes[node].up && w.hears(node) })
				w.nodes[name].m.Tick(w.clock(w.nodes[name]))
			}
		}
		w.settle()
	}
}

func (w *world) effect(n *worldNode, e Effect) {
	switch e := e.(type) {
	case Send:
		if w.hold != nil && w.hold(n.name, e) {
			break
		}
		to := w.nodes[e.To]
		w.queue = append(w.queue, func() {
			if to != nil && to.up && n.up {
				if err := to.m.Message(w.clock(to), n.name, e.Payload()); err != nil {
					w.t.Error(err)
				}
			}
		})
	case Execute:
		w.execute(n, e)
	case Schedule:
		n.m.CheckMembers(w.hears)
		res, err := pengine.Schedule(e.Root, w.clock(n), pengine.Options{TransitionID: e.TransitionID, LocalOnly: true})
		answer := func() {
			var d Decision
			if err == nil {
				d = Decide(e, res)
			}
			n.m.Scheduled(w.clock(n), e.Serial, d, err)
		}
		if w.onSchedule == nil {
			w.queue = append(w.queue, answer)
			break
		}
		w.timers = append(w.timers, worldTimer{w.now.Add(10 * time.Millisecond), w.onSchedule}, worldTimer{w.now.Add(20 * time.Millisecond), answer})
	case Certify:
		answer := func() {
			var gone []string
			for x := range w.expired {
				gone = append(gone, x)
			}
			n.m.CheckMembers(w.hears)
			n.m.Certified(w.clock(n), e.Instance, gone)
		}
		if w.certifyLag == 0 {
			w.queue = append(w.queue, answer)
			break
		}
		w.timers = append(w.timers, worldTimer{w.now.Add(w.certifyLag), answer})
	case AddNode:
		if w.onAddNode != nil {
			w.queue = append(w.queue, func() { w.onAddNode(e) })
		}
	case ForgetTicket:
		w.queue = append(w.queue, func() { w.onForget(e) })
	case Import:
		if w.onImport != nil {
			w.onImport(e)
		}
	case Strike:
		o := e.Order
		w.strikes = append(w.strikes, o.Name()+" at "+n.name)
		w.timers = append(w.timers, worldTimer{w.now.Add(500*time.Millisecond + w.deviceLag), func() {
			if n.up {
				var err error
				if n.spared[o.Name()] {
					err = errors.New("given up")
				} else {
					err = w.power(n.name, &o)
				}
				delete(n.spared, o.Name())
				n.m.Struck(w.clock(n), &o, err)
			}
		}})
	case Spare:
		n.spared[e.Name] = true
	case Leave:
		n.left = true
	case Reset:
		n.reset = true
	case Log:
		checkTransition(w.t, e.Text)
		w.log = append(w.log, fmt.Sprintf("%s %s: %s", n.name, e.Component, e.Text))
	}
}

func (w *world) execute(n *worldNode, e Execute) {
	op := e.Op
	if n.hang[op.Key()] || n.stuck[op.Resource] { // operations of a resource wait for one another
		n.stuck[op.Resource] = true
		return
	}
	if Gated(op.Name) && n.refuse != "" {
		n.m.Refused(w.clock(n), &op, n.refuse)
		return
	}
	if op.Resource == n.releasing && op.Name == "monitor" {
		n.m.Refused(w.clock(n), &op, "it is being released")
		return
	}
	n.ops[op.Key()], n.at[op.Key()] = op, w.now
	if started, ok := n.ops[op.Resource+"_start_0"]; ok && op.Name == "stop" && n.running[op.Resource] { // as the executor does
		op.Params = maps.Clone(op.Params)
		for name, value := range started.Params {
			if !strings.HasPrefix(name, "CRM_meta_") {
				op.Params[name] = value
			}
		}
	}
	n.calls++
	call := n.calls
	took := n.slow[op.Key()]
	if took == 0 {
		took = 50 * time.Millisecond
	}
	began := w.now
	if b := n.busy[op.Resource]; b.After(began) { // one at a time
		began = b
	}
	n.busy[op.Resource] = began.Add(took)
	w.flying++
	w.most = max(w.most, w.flying)
	w.timers = append(w.timers, worldTimer{began.Add(took), func() {
		w.flying--
		if !n.up {
			return
		}
		rc, ok := n.fail[op.Key()]
		if !ok {
			switch op.Name {
			case "start":
				for _, o := range w.nodes {
					if o != n && o.up && o.running[op.Resource] && op.Class != "stonith" && !w.shared[op.Resource] {
						w.t.Errorf("%s started on %s while %s runs it", op.Resource, n.name, o.name)
					}
				}
				n.running[op.Resource] = true
				w.starts = append(w.starts, op.Resource+" "+n.name)
			case "stop", "migrate_to":
				delete(n.running, op.Resource)
				delete(n.running, op.Resource+" promoted")
			case "migrate_from":
				n.running[op.Resource] = true
			case "promote":
				n.running[op.Resource+" promoted"] = true
			case "demote":
				delete(n.running, op.Resource+" promoted")
			case "monitor":
				switch {
				case n.running[op.Resource+" promoted"]:
					rc = lrmcore.RunningPromoted
				case !n.running[op.Resource]:
					rc = lrmcore.NotRunning
				}
			}
		}
		traits := w.traits
		if op.Name != "start" && op.Name != "reload-agent" && op.Name != "promote" {
			traits = nil
		}
		n.m.Result(w.clock(n), &lrmcore.Result{Op: op, CallID: call, RC: rc, Traits: traits, Status: lrmcore.Done, LastRun: w.clock(n), LastRCChange: w.clock(n)})
	}})
}

// owners returns the nodes that run a resource.
func (w *world) owners(rsc string) string {
	var out []string
	for _, name := range w.names() {
		if n := w.nodes[name]; n.up && n.running[rsc] {
			out = append(out, name)
		}
	}
	return strings.Join(out, " ")
}

// want fails the test with the log when the resource is not where it should be.
func (w *world) want(rsc, owners string) {
	w.t.Helper()
	if got := w.owners(rsc); got != owners {
		w.t.Fatalf("%s runs on %q, want %q; log:\n%s", rsc, got, owners, strings.Join(w.log, "\n"))
	}
}

// logged reports whether a line of the log holds the text.
func (w *world) logged(text string) bool {
	for _, l := range w.log {
		if strings.Contains(l, text) {
			return true
		}
	}
	return false
}

// repeatMonitor reports a changed result of the resource's recurring monitor.
func (w *world) repeatMonitor(node, rsc string) {
	n, known := w.nodes[node], false
	for _, c := range n.m.hist.rsc[rsc].Children {
		if c.ID() == rsc+"_monitor_5000" {
			known = true
		}
	}
	if !known {
		w.t.Fatalf("%s has no monitor on %s", rsc, node)
	}
	rc := lrmcore.OK
	if !n.running[rsc] {
		rc = lrmcore.NotRunning
	}
	n.calls++
	n.m.Result(w.clock(n), &lrmcore.Result{Op: n.ops[rsc+"_monitor_5000"], CallID: n.calls, RC: rc, Status: lrmcore.Done, Recurring: true, LastRun: w.clock(n), LastRCChange: w.clock(n)})
	w.settle()
}

func (w *world) hears(node string) bool { return node != w.unheard }
