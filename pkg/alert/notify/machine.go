package notify

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// Call is what to run for one event of one resource.
type Call struct {
	Resource string
	Event    Event
	// Commands are run in order; there may be none.
	Commands [][]string
	// Timeout is when each is killed; 0 is never.
	Timeout time.Duration
}

// subject is a resource with notify settings.
type subject struct {
	id string
	*Settings
	// members are its primitives, and enabled those that are not stopped on purpose.
	members, enabled []string
	// promotable: only the promoted instance has the resource.
	promotable bool
	// checks are the attributes of the rules that can ban it.
	checks []string
	// removed: it has left the configuration, and its loss is still to be told.
	removed bool
}

// instance is what the executor has last made of a primitive, or found.
type instance struct{ active, promoted, failed bool }

// Machine follows one node. Each input returns the calls that it makes due.
type Machine struct {
	subjects  []subject
	instances map[string]instance
	// failing has the attributes that say "failed", and noCarrier the primitives without carrier.
	failing   map[string]bool
	noCarrier []string
	stopping  bool
	told      map[string]Event
}

// New returns a machine that goes on from what an earlier daemon has told and left running.
func New(told map[string]Event, left []lrmcore.Leftover) *Machine {
	m := &Machine{instances: map[string]instance{}, failing: map[string]bool{}, told: map[string]Event{}}
	maps.Copy(m.told, told)
	for _, l := range left {
		if l.Active && (!l.InFlight || l.Op.Name != "start") {
			m.instances[l.Op.Resource] = instance{active: true, promoted: l.Promoted}
		}
	}
	return m
}

// Configure takes a configuration. It also returns, by resource, why settings cannot be followed.
func (m *Machine) Configure(root *cib.Element) (calls []Call, broken map[string]error) {
	old, exists := m.subjects, map[string]bool{}
	m.subjects, broken = nil, map[string]error{}
	var visit func(e *cib.Element, parents []*cib.Element)
	visit = func(e *cib.Element, parents []*cib.Element) {
		if !slices.Contains([]string{"primitive", "group", "clone", "master"}, e.Name) {
			return
		}
		exists[e.ID()] = true
		if settings, err := SettingsOf(e); err != nil {
			broken[e.ID()] = err
		} else if settings != nil {
			m.subjects = append(m.subjects, newSubject(root, e, parents, settings))
		}
		for _, child := range e.Children {
			visit(child, append(slices.Clip(parents), e))
		}
	}
	if resources := root.Path("configuration", "resources"); resources != nil {
		for _, e := range resources.Children {
			visit(e, nil)
		}
	}
	for _, s := range old {
		if !exists[s.id] && m.told[s.id] == Gain {
			s.removed = true
			m.subjects = append(m.subjects, s)
		} else if !slices.ContainsFunc(m.subjects, func(now subject) bool { return now.id == s.id }) {
			delete(m.told, s.id)
		}
	}
	return m.due(), broken
}

func meta(e *cib.Element, name string) string {
	for _, set := range e.All("meta_attributes") {
		for _, nv := range set.All("nvpair") {
			if nv.Get("name") == name {
				return nv.Get("value")
			}
		}
	}
	return ""
}

func newSubject(root, e *cib.Element, parents []*cib.Element, settings *Settings) subject {
	s, related := subject{id: e.ID(), Settings: settings}, map[string]bool{}
	for _, x := range append(slices.Clip(parents), e) {
		yes, _ := cib.ParseBool(meta(x, "promotable")) // anything else is no
		s.promotable, related[x.ID()] = s.promotable || yes || x.Name == "master", true
	}
	e.Walk(func(x *cib.Element) bool {
		if x.Name == "primitive" {
			s.members, related[x.ID()] = append(s.members, x.ID()), true
		}
		return true
	})
	// A member of a group that is stopped keeps those after it from starting.
	e.Walk(func(x *cib.Element) bool {
		if x.Name != "primitive" {
			return true
		}
		if len(s.enabled) > 0 && strings.EqualFold(meta(x, "target-role"), "Stopped") {
			return false
		}
		s.enabled = append(s.enabled, x.ID())
		return true
	})
	for _, l := range root.Path("configuration", "constraints").All("rsc_location") {
		for _, rule := range l.All("rule") {
			if related[l.Get("rsc")] && rule.Get("score") == "-INFINITY" {
				for _, test := range rule.All("expression") {
					s.checks = append(s.checks, test.Get("attribute"))
				}
			}
		}
	}
	return s
}

// Programs returns the files that the settings name, by resource.
func (m *Machine) Programs() map[string][]string {
	out := map[string][]string{}
	for _, s := range m.subjects {
		out[s.id] = s.programs()
	}
	return out
}

// Result takes the end of an operation on this node.
func (m *Machine) Result(r lrmcore.Result) []Call {
	was := m.instances[r.Op.Resource]
	now, done := was, r.Status == lrmcore.Done
	switch name := r.Op.Name; {
	case r.Refused:
	case name == "monitor" && done && slices.Contains([]int{lrmcore.OK, lrmcore.Degraded, lrmcore.RunningPromoted, lrmcore.DegradedPromoted}, r.RC):
		// A recurring monitor may have looked just before the resource was taken away by force.
		if r.Op.Interval == 0 || was.failed {
			now = instance{active: true, promoted: r.RC == lrmcore.RunningPromoted || r.RC == lrmcore.DegradedPromoted}
		}
	case name == "monitor" && done && r.RC == lrmcore.NotRunning:
		now = instance{failed: was.active || was.failed && r.Op.Interval > 0}
	case name == "monitor":
		now.failed = was.failed || was.active && r.Status != lrmcore.Cancelled
	case !r.Succeeded():
	case name == "start", name == "migrate_from":
		now = instance{active: true}
	case name == "promote":
		now = instance{active: true, promoted: true}
	case name == "demote":
		now.promoted = false
	case name == "stop", name == "migrate_to":
		// The failure explains this loss, and no later one.
		calls := m.set(r.Op.Resource, instance{failed: was.failed})
		return append(calls, m.set(r.Op.Resource, instance{})...)
	}
	return m.set(r.Op.Resource, now)
}

// Forced takes the removal of an address or a mount without its agent, as at the end of the lease.
func (m *Machine) Forced(resource string) []Call { return m.set(resource, instance{}) }

func (m *Machine) set(name string, now instance) []Call {
	if m.instances[name] == now {
		return nil
	}
	if m.instances[name] = now; now == (instance{}) {
		delete(m.instances, name)
	}
	return m.due()
}

// Attribute takes a transient attribute of this node; "" is none.
func (m *Machine) Attribute(name, value string) []Call {
	switch {
	case name == pengine.NoCarrierAttribute:
		m.noCarrier = nil
		for word := range strings.FieldsSeq(value) {
			// The state does not matter: a node that has lost its heartbeats with the carrier never gets past "unstable".
			if parts := strings.SplitN(word, ":", 3); len(parts) == 3 {
				m.noCarrier = append(m.noCarrier, strings.Split(parts[2], ",")...)
			}
		}
	case value == "failed":
		m.failing[name] = true
	case m.failing[name]:
		delete(m.failing, name)
	default:
		return nil
	}
	return m.due()
}

// Stopping takes the beginning of the daemon's shutdown.
func (m *Machine) Stopping() []Call {
	m.stopping = true
	return m.due()
}

// state is where this node stands with a subject. A group is gained with its last member, and
// lost with its last, so that the restart or addition of one member is no event.
func (m *Machine) state(s *subject, held, failed map[string]bool) Event {
	has := func(id string) bool { return held[id] }
	switch {
	case m.told[s.id] == Gain && slices.ContainsFunc(s.members, has),
		len(s.enabled) > 0 && !slices.ContainsFunc(s.enabled, func(id string) bool { return !has(id) }):
		return Gain
	case m.stopping:
		return Stop
	case slices.ContainsFunc(s.checks, func(name string) bool { return m.failing[name] }),
		slices.ContainsFunc(s.members, func(id string) bool { return failed[id] || slices.Contains(m.noCarrier, id) }):
		return Fault
	}
	return Loss
}

func (m *Machine) due() (calls []Call) {
	if len(m.subjects) == 0 {
		return nil
	}
	active, promoted, failed := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for name, i := range m.instances {
		id := cib.BaseID(name)
		active[id], promoted[id], failed[id] = active[id] || i.active, promoted[id] || i.promoted, failed[id] || i.failed
	}
	for i := range m.subjects {
		s, held := &m.subjects[i], active
		if s.promotable {
			held = promoted
		}
		before, now := m.told[s.id], m.state(s, held, failed)
		if now == before || now != Gain && before != Gain && s.priority == "" {
			continue
		}
		m.told[s.id] = now
		calls = append(calls, Call{s.id, now, s.commands(s.id, now), s.timeout})
	}
	m.subjects = slices.DeleteFunc(m.subjects, func(s subject) bool {
		over := s.removed && m.told[s.id] != Gain
		if over {
			delete(m.told, s.id)
		}
		return over
	})
	return calls
}
