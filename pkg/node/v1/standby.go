package v1

import (
	"log/slog"
	"slices"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// replyBound is how long a node that wants to go standby waits for another one.
const replyBound = 10 * time.Second

// standbyBound is when a standby that does not end is not waited for any more.
const standbyBound = time.Hour

// standby is this node giving lines to others.
type standby struct {
	scope   string
	lines   map[string]bool
	begun   time.Time
	granted bool // another node can take them
	by      string
	given   bool // they are released here
	// The release is told when the first process of it runs, in whose name; later are
	// the lines that follow that.
	told  bool
	pid   int
	later []Log
}

// scoped are the lines held here that a word means.
func (m *Machine) scoped(scope string) (ids []string) {
	for i := range m.cfg.Plan.Lines {
		l := &m.cfg.Plan.Lines[i]
		local := l.Node == m.cfg.Self
		if m.touched(l) && (scope == "all" || local == (scope == "local")) {
			ids = append(ids, l.ID)
		}
	}
	return ids
}

// Standby gives the lines of a scope to the other nodes. It returns a sentence
// when it refuses.
func (m *Machine) Standby(now time.Time, scope string) (refused string) {
	m.now = now
	if !validScope(scope) {
		return "[" + scope + "] is none of all, local, foreign and failback"
	}
	switch {
	case m.cfg.Plan.Failback == hacf.FailbackLegacy:
		refused = "Standby mode only implemented when nice_failback on"
	case m.standby != nil:
		refused = "Standby in progress- new request from " + m.cfg.Self + " ignored"
	case m.leaving:
		refused = "this node is leaving the cluster: its resources move anyway"
	}
	if refused != "" {
		m.warn("%s", refused)
		return refused
	}
	m.info("%s wants to go standby [%s]", m.cfg.Self, scope)
	if len(m.members()) == 0 || !m.view.Quorum {
		refused = "No reply to standby request.  Standby request cancelled."
		m.warn("%s", refused)
		return refused
	}
	ids := m.scoped(scope)
	m.standby = &standby{scope: scope, lines: map[string]bool{}, begun: now}
	for _, id := range ids {
		m.standby.lines[id] = true
	}
	m.tell(message{Kind: msgAsk, Scope: scope, Lines: ids, Pings: m.pings})
	return ""
}

// ready takes the answer of another node to a request of this one.
func (m *Machine) ready(from string) {
	s := m.standby
	if s == nil || s.granted {
		return
	}
	for id := range s.lines {
		m.set(StandbyAttribute(id))
		m.stood[id] = true
	}
	m.granted(from)
}

func (m *Machine) granted(by string) {
	s := m.standby
	s.granted, s.by = true, by
	m.info("standby: %s can take our %s resources", by, s.scope)
	m.released()
}

// Began is told which process executes an operation here.
func (m *Machine) Began(now time.Time, op *lrmcore.Op, pid int) {
	m.now = now
	if l, _ := m.cfg.Plan.line(op.Resource); l != nil && op.Name == "stop" {
		m.givesUp(pid)
	}
}

// givesUp says that the release of a standby has begun.
func (m *Machine) givesUp(pid int) {
	s := m.standby
	if s == nil || !s.granted || s.told {
		return
	}
	s.told, s.pid = true, pid
	m.do(Log{slog.LevelInfo, "heartbeat", "give up " + s.scope + " HA resources (standby).", pid})
	for _, l := range s.later {
		m.do(l)
	}
	s.later = nil
}

// narrate writes a line of the release, in its place.
func (m *Machine) narrate(l Log) {
	if s := m.standby; s != nil && s.granted && !s.told {
		s.later = append(s.later, l)
		return
	}
	m.do(l)
}

// released says that a standby is done on this side, when it is.
func (m *Machine) released() {
	s := m.standby
	if s == nil || !s.granted || s.given {
		return
	}
	for id := range s.lines {
		if l := m.byID(id); l != nil && m.touched(l) {
			return
		}
	}
	m.givesUp(0)
	s.given = true
	for id := range s.lines {
		m.holder[id] = s.by // who may die before it says so
	}
	m.do(Log{slog.LevelInfo, "heartbeat", s.scope + " HA resource release completed (standby).", s.pid})
	m.info("Local standby process completed [%s].", s.scope)
	m.standbyProgress()
}

// standbyProgress ends a standby when others hold what was given.
func (m *Machine) standbyProgress() {
	s := m.standby
	if s == nil || !s.given {
		return
	}
	for id := range s.lines {
		found := false
		for _, name := range m.members() {
			found = found || m.peer(name).held[id]
		}
		if !found {
			return
		}
	}
	m.standby = nil
	m.info("Other node completed standby takeover of %s resources.", s.scope)
}

// keep makes a line this node's again. A standby that stayed in force would move it when the next node returns.
func (m *Machine) keep(id string) {
	m.unset(StandbyAttribute(id))
	delete(m.stood, id)
}

// cameBack ends a standby one of whose lines starts here again, as after a failed start on the other node.
func (m *Machine) cameBack(id string) {
	if s := m.standby; s != nil && s.granted && s.lines[id] {
		m.warn("Standby request cancelled: no other node could start %s.", id)
		m.standby = nil
	}
}

func (m *Machine) standbyTimeout() {
	s := m.standby
	switch {
	case s == nil:
	case !s.granted && m.now.Sub(s.begun) > replyBound:
		m.warn("No reply to standby request.  Standby request cancelled.")
		m.standby = nil
	case len(m.members()) == 0 || m.now.Sub(s.begun) > standbyBound:
		for i := range m.cfg.Plan.Lines {
			if l := &m.cfg.Plan.Lines[i]; s.lines[l.ID] && m.holds(l) && !m.losing[l.ID] {
				m.keep(l.ID)
			}
		}
		m.standby = nil
	}
}

// Takeover asks for the lines of a scope: those that others hold are asked for,
// those that nobody holds are taken. It returns a sentence when it refuses.
func (m *Machine) Takeover(now time.Time, scope string) (refused string) {
	m.now = now
	if !validScope(scope) {
		return "[" + scope + "] is none of all, local, foreign and failback"
	}
	theirs := opposite(scope)
	if scope == "failback" {
		theirs = "foreign"
	}
	asked := false
	for _, name := range m.members() {
		if p := m.peer(name); len(p.held) > 0 {
			asked = true
			m.send(name, message{Kind: msgTakeover, Scope: theirs, Pings: m.pings})
		}
	}
	for i := range m.cfg.Plan.Lines {
		l := &m.cfg.Plan.Lines[i]
		local := l.Node == m.cfg.Self
		if scope != "all" && local != (scope != "foreign") || m.elsewhere(l.ID) {
			continue
		}
		m.unset(StandbyAttribute(l.ID))
		if m.cfg.Plan.Manual {
			m.set(TakeAttribute(l.ID))
		}
		moving := slices.ContainsFunc(l.Members, func(r string) bool { return m.moving[r] != "" })
		for _, r := range l.Members {
			if !moving && !m.active[r] {
				m.do(Forget{r})
			}
		}
	}
	if !asked && !m.view.Quorum {
		return "nothing can be handed over without quorum: " + m.view.Reason
	}
	return ""
}

func (m *Machine) elsewhere(id string) bool {
	return slices.ContainsFunc(m.members(), func(n string) bool { return m.peer(n).held[id] })
}
