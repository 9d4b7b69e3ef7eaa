package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
)

// The DC gathers the status anew in each view. A member that has not answered yet must
// not look as if it ran nothing, because commands take that for proof of a stop.

// dcStates returns the node_state elements that the DC shows. Until all members have answered,
// it shows them as they were in the view before, like every other member.
func (m *Machine) dcStates() []*cib.Element {
	states := m.dc.elements()
	if len(m.dc.waiting) == 0 {
		return states
	}
	known := m.knownStatus()
	for i, e := range states {
		switch name := e.Get("uname"); {
		case m.view.Has(name) && m.informed && known[name] != nil:
			states[i] = known[name]
		case m.dc.waiting[name] && name == m.cfg.Self:
			states[i] = m.ownState()
		case m.dc.waiting[name]:
			states[i] = m.unreportedState(name)
		}
	}
	return states
}

// ownState is the state of this node by its own records.
func (m *Machine) ownState() *cib.Element {
	s := newNodeStatus(m.cfg.Self, idOr(m.read().ids, m.cfg.Self, m.cfg.UUID))
	s.member, s.online, s.leaving = true, true, m.leaving
	s.attrs, s.hist = m.attrs, m.hist
	return s.element()
}

// withOwnStarts adds to what the DC has said of this node the starts that it has not shown. A member
// that is cut off keeps its view for a deadtime, and must not call its own service stopped meanwhile.
func (m *Machine) withOwnStarts(state *cib.Element) *cib.Element {
	shown := resourcesOf(state)
	started := maps.Clone(m.unshown.update(m.hist.list(), shown))
	for _, op := range m.flight {
		if op.Name == "start" && !showsActive(shown, op.Resource) {
			started[op.Resource] = true
		}
	}
	if len(started) == 0 {
		return state
	}
	changes := map[string]*cib.Element{}
	for id := range started {
		changes[id] = m.resourceElement(id)
	}
	return withResources(state, patchResources(shown, changes))
}

// unshownStarts has the resources that a node has started and the DC does not show as active.
// The document is asked for after each change, so only what differs from the last lists is looked at.
type unshownStarts struct {
	own, shown []*cib.Element
	ids        map[string]bool
}

func (u *unshownStarts) update(own, shown []*cib.Element) map[string]bool {
	if u.ids == nil {
		u.ids = map[string]bool{}
	}
	for _, lists := range [][2][]*cib.Element{{u.own, own}, {u.shown, shown}} {
		changed, ids := diffResources(lists[0], lists[1])
		for _, rsc := range changed {
			ids = append(ids, rsc.ID())
		}
		for _, id := range ids {
			if rsc := findResource(own, id); rsc != nil && lastOp(rsc).Get("operation") == "start" && !showsActive(shown, id) {
				u.ids[id] = true
			} else {
				delete(u.ids, id)
			}
		}
	}
	u.own, u.shown = own, shown
	return u.ids
}

func showsActive(list []*cib.Element, id string) bool {
	rsc := findResource(list, id)
	return rsc != nil && mayBeActive(rsc)
}

// unreportedState is the state of a node of which this node knows nothing recent: it may run anything.
func (m *Machine) unreportedState(name string) *cib.Element {
	s := newNodeStatus(name, idOr(m.read().ids, name, name))
	if m.rules != nil {
		for _, id := range slices.Sorted(maps.Keys(m.rules.Resources)) {
			s.unreleased = append(s.unreleased, unknown(id))
		}
		m.addHeld(s)
	}
	return s.element()
}

// unreported names the nodes that may run something, for a member that has no status yet.
func (m *Machine) unreported() []string {
	names := slices.DeleteFunc(slices.Clone(m.view.Lost), m.isDown)
	for _, mem := range m.view.Members {
		names = append(names, mem.Name)
	}
	return names
}
