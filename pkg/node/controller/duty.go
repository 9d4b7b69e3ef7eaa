package controller

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/fencing"
)

var errOutdatedCall = errors.New("the device was called too long ago: the node may have started since")

// asker is a program on a node.
type asker struct{ client, origin string }

// duty is an order to fence that this member has taken from a DC.
type duty struct {
	order *fencing.Order
	key   string // of the newest order for the same work: it gets the answer
	life  uint64 // of the target, when it came
	lost  bool   // the target was no member then
	over  bool
	// outdated tells that this node may have missed views since, in which the target has run again.
	outdated bool
	// superseded is [message.Superseded].
	superseded bool
	// by are who has asked for it: several may have joined the same work.
	by []asker
	// failure is why it failed, "" if it did not.
	failure string
}

// shot is a node that devices have fenced in one of its lives; lost tells that it was no
// member then. storage tells that it was only cut off from its storage: it may be unfenced
// within the same life, so once it is lost it is fenced again.
type shot struct {
	storage bool
	life    uint64
	view    uint64 // in which the success was reported
	at      time.Time
	lost    bool
	// heardFor is how long its heartbeats have gone on since.
	heardFor time.Duration
}

// take has an order carried out. Work that is under way, or has ended, for an order that
// comes once more is not done twice, nor does the cluster end a life twice that has just ended.
func (m *Machine) take(key string, o *fencing.Order, rejoined bool) {
	d, s := m.duties[o.Name()], m.shot[o.Target]
	dead := o.Final && !s.storage && !m.survived(s) && o.Client == fencingClient && s.life == m.lives[o.Target] && m.now.Sub(s.at) <= m.believed() &&
		!m.fences.Outlived(o.Target, s.life) // a DC with a shorter deadtime finds a false success first
	by := asker{o.Client, o.Origin}
	// A request that an older DC has had too, and which is met: it ended the present life.
	met := d != nil && o.Again && d.failure == "" && slices.Contains(d.by, by) && d.life == m.lives[o.Target] && !m.fences.Outlived(o.Target, d.life)
	switch {
	case d == nil, d.over && d.key != key && !met && (d.failure != "" || !dead):
		if rejoined { // the order was lost with a view, or with the daemon before this one
			m.answer(&duty{key: key, failure: "given up, for the node is a member again"})
			return
		}
		if m.putsOff(o) {
			m.send(m.view.DC, &message{Kind: msgFenced, TransitionKey: key, Refused: "an earlier call is still switching it on", Later: true})
			return
		}
		m.duties[o.Name()] = &duty{order: o, key: key, life: m.lives[o.Target], lost: !m.view.Has(o.Target), by: []asker{by}}
		m.info("stonith-ng", "%s with %s begins", o.Name(), o.Agent)
		m.do(Strike{*o})
		return
	case !d.over && o.Action != "on" && (d.outdated || d.key != key && m.hasRunSince(o.Target, d.life)):
		// The device may have acted before the node came back, so its answer proves nothing now.
		m.answer(&duty{key: key, failure: errOutdatedCall.Error()})
		return
	case !slices.Contains(d.by, by):
		d.by = append(d.by, by)
	}
	if d.key = key; d.over {
		m.answer(d)
	}
}

// outdateDuties ends the proof that calls of devices give, because other voters of a view may have had
// a quorum without this node. Of two there is no other.
func (m *Machine) outdateDuties(v ccm.View) {
	if len(v.Members)+len(v.Lost)+len(v.Arbiters) <= 2 {
		return
	}
	clear(m.shot)
	for _, d := range m.duties {
		if d.outdated = d.order.Action != "on"; d.outdated && d.over && d.failure == "" {
			d.failure = errOutdatedCall.Error()
		}
	}
}

// hasRunSince reports whether a node is known to have had a later life than a given one.
func (m *Machine) hasRunSince(node string, life uint64) bool {
	return m.lives[node] != life || life != 0 && m.terms[node].Incarnation > life
}

// Automatic reports whether the cluster itself wants the target down, and not an administrator.
func (s Strike) Automatic() bool { return s.Order.Client == fencingClient && s.Order.Action != "on" }

// ended names the work that was done here on the present life of its target, which a new
// DC may not know of.
func (m *Machine) ended() (names []string) {
	for _, n := range slices.Sorted(maps.Keys(m.duties)) {
		if d := m.duties[n]; d.over && d.failure == "" && d.life == m.lives[d.order.Target] {
			names = append(names, n)
		}
	}
	return names
}

// AwaitsSilence reports whether a device has fenced a member that does not count as down yet.
func (m *Machine) AwaitsSilence(now time.Time) bool {
	for node, s := range m.shot {
		if !s.lost && !s.storage && s.life == m.lives[node] && now.Sub(s.at) <= m.believed() {
			return true
		}
	}
	return false
}

// CallsDevice reports whether this node waits for the answer of a fence device.
func (m *Machine) CallsDevice() bool { return len(m.striking()) > 0 }

// striking names the work that is under way here.
func (m *Machine) striking() (names []string) {
	for _, n := range slices.Sorted(maps.Keys(m.duties)) {
		if !m.duties[n].over {
			names = append(names, n)
		}
	}
	return names
}

// Struck takes the end of a [Strike]; err is why it failed.
func (m *Machine) Struck(now time.Time, o *fencing.Order, err error) {
	m.now = now
	d := m.duties[o.Name()]
	if d == nil || d.over {
		return
	}
	if err == nil && d.outdated {
		err = errOutdatedCall
	} else if err == nil && d.superseded {
		err = errSuperseded
	}
	if d.over = true; err != nil {
		d.failure = err.Error()
		m.warn("stonith-ng", "%s failed: %v", o.Name(), err)
	} else if o.Final {
		m.info("stonith-ng", "%s is done", o.Name())
		m.shot[o.Target] = shot{life: d.life, view: m.view.Instance.Number, at: now, lost: m.view.Quorum && !m.view.Has(o.Target), storage: o.Unfences}
		if o.Target == m.view.DC { // it cannot tell the others
			m.fences.Add(m.withLastFailure(fencing.Event{Target: o.Target, Action: o.Action, Status: fencing.Success, Delegate: m.cfg.Self, Client: o.Client, Origin: o.Origin, Completed: now.Unix()}))
		}
	}
	m.answer(d)
}

func (m *Machine) answer(d *duty) {
	if m.view.Quorum {
		m.send(m.view.DC, &message{Kind: msgFenced, TransitionKey: d.key, Refused: d.failure})
	}
}

// fallen takes the nodes that a new view has lost: those that devices have fenced are
// down. One that lives on, or again, is none of them, and is not shot any more for having
// been lost.
func (m *Machine) fallen(v ccm.View) {
	for _, name := range m.striking() {
		if d := m.duties[name]; d.lost && v.Has(d.order.Target) && d.order.Client == fencingClient {
			m.info("stonith-ng", "%s is given up: %s is a member again", name, d.order.Target)
			m.do(Spare{name})
		}
	}
	for n, s := range m.shot {
		switch {
		case m.lives[n] != s.life, s.lost && v.Has(n), !s.lost && m.now.Sub(s.at) > m.believed(), (s.storage || m.survived(s)) && !v.Has(n):
			delete(m.shot, n)
		case !v.Has(n):
			m.fences.SetFenced(n, v.Instance.Number)
			delete(m.shot, n)
		}
	}
	for n, s := range m.strikes {
		if v.Has(n) && m.lives[n] != s.life && s.action != "on" || !v.Has(n) && !s.done.IsZero() {
			delete(m.strikes, n)
		}
	}
}
