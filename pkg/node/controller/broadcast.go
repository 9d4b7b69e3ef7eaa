package controller

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
)

// The DC sends the status to the members, which show it. After a join they get all of
// it, then numbered deltas. While a member runs a version without deltas, all get whole
// node_state elements.

// nodeDelta is what has changed in one node_state element.
type nodeDelta struct {
	// State is the element without its resources.
	State string `json:"state"`
	// Changed are lrm_resource elements, Removed their ids.
	Changed []string `json:"changed,omitempty"`
	Removed []string `json:"removed,omitempty"`
}

// The pause after a status message grows with its size.
const (
	tellPause    = 40 * time.Millisecond
	tellPerByte  = time.Microsecond
	tellPauseMax = 2 * time.Second
)

// A status of at least bulkyStatus lrm_resource elements takes long enough to send that it
// would delay a failover, so it follows a join only after bulkyDelay.
const (
	bulkyStatus = 1000
	bulkyDelay  = time.Second
)

// broadcastJoin tells the members the whole status after a join.
func (m *Machine) broadcastJoin() {
	d, size := m.dc, 0
	for _, n := range d.nodes {
		size += len(n.hist.rsc)
	}
	if size < bulkyStatus || len(m.view.Lost) == 0 {
		m.broadcast(true)
		return
	}
	d.resend, d.told, d.pause = true, m.now, bulkyDelay
}

// broadcast tells the members what is new in the status.
func (m *Machine) broadcast(whole bool) {
	d := m.dc
	m.followPriorityDelay()
	if len(d.waiting) > 0 || !whole && (len(d.changed) == 0 || m.now.Sub(d.told) < d.pause) {
		return
	}
	whole = whole || d.resend
	d.statusSerial++
	msg := &message{Kind: msgStatus, Whole: whole, Serial: d.statusSerial, Tickets: m.tickets, NumUpdates: d.numUpdates, Config: versionOf(m.config)}
	size := 0
	text := func(e *cib.Element) string {
		s := compact(e)
		size += len(s)
		return s
	}
	for _, name := range slices.Sorted(maps.Keys(d.nodes)) {
		n := d.nodes[name]
		if whole {
			n.told = nil
		} else if !d.changed[name] {
			continue
		}
		state := n.element()
		changed, removed := diffResources(n.told, resourcesOf(state))
		delta := nodeDelta{State: text(withResources(state, nil)), Removed: removed}
		for _, e := range changed {
			delta.Changed = append(delta.Changed, text(e))
		}
		msg.Deltas, n.told = append(msg.Deltas, delta), resourcesOf(state)
	}
	d.changed, d.resend = map[string]bool{}, false
	d.told, d.pause = m.now, min(tellPause+time.Duration(size)*tellPerByte, tellPauseMax)
	m.askToConfirm(msg)
	msg.encoded = new([]byte)
	for _, mem := range m.view.Members {
		if mem.Name != m.cfg.Self {
			m.send(mem.Name, msg)
		}
	}
}

func (m *Machine) takeStatus(msg *message) {
	if m.dc != nil {
		return // our own broadcast
	}
	if msg.Whole {
		m.shown, m.unread, m.lastStatus, m.informed = map[string]*cib.Element{}, nil, nil, true
	} else if len(msg.Deltas) > 0 && msg.Serial != m.shownSerial+1 {
		m.send(m.view.DC, &message{Kind: msgStatusLost})
		return
	}
	m.tickets = msg.Tickets
	if m.unread = append(m.unread, msg); len(m.unread) > unreadMax {
		m.shownNodes()
	}
	m.shownSerial, m.shownUpdates, m.shownConfig = msg.Serial, msg.NumUpdates, msg.Config
	if msg.Confirm {
		m.send(m.view.DC, &message{Kind: msgStatusSeen, Serial: msg.Serial})
	}
	m.do(StatusChanged{})
}

// unreadMax bounds what is kept of a status that nobody looks at.
const unreadMax = 100

// shownNodes is the status as the DC told it. It is parsed when somebody looks.
func (m *Machine) shownNodes() map[string]*cib.Element {
	for _, msg := range m.unread {
		for _, delta := range msg.Deltas {
			m.applyDelta(delta)
		}
	}
	m.unread = nil
	return m.shown
}

func (m *Machine) applyDelta(delta nodeDelta) {
	for _, state := range m.parseAll(statusSource, delta.State) {
		list, changes := resourcesOf(m.shown[state.Get("uname")]), map[string]*cib.Element{}
		for _, id := range delta.Removed {
			changes[id] = nil
		}
		for _, e := range m.parseResources(state.Get("uname"), len(list)+len(delta.Changed), delta.Changed) {
			changes[e.ID()] = e
		}
		if len(changes) > 0 {
			list = patchResources(list, changes)
		}
		m.shown[state.Get("uname")] = withResources(state, list)
	}
}

const statusSource = "status from the DC"

// parseAll parses the elements of a message, and logs those that are broken.
func (m *Machine) parseAll(source string, texts ...string) (out []*cib.Element) {
	for _, text := range texts {
		if e, err := cib.ParseText(text, source); err == nil {
			out = append(out, e)
		} else {
			m.warn("crmd", "%v", err)
		}
	}
	return out
}
