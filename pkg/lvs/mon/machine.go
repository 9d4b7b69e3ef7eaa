package mon

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Machine decides what runs when, and who is told. It has no clock and executes
// nothing: what is to be done is in [Machine.Ready].
type Machine struct {
	cfg      *Config
	rand     *rand.Rand
	services []*service
	// hosts and watches are disabled.
	hosts, watches map[string]bool
	// stopped is since when nothing is scheduled; zero while all is.
	stopped time.Time
	running int

	alerts, failures, outages []event
	most                      int
	out                       Ready
}

// Ready is what the shell has to do.
type Ready struct {
	// Monitors and Alerts are programs to be executed, all at a time.
	Monitors []Run
	Alerts   []Run
	Log      []string
	// Outages are lines for the downtime log, History those for the historic file.
	Outages, History []string
	// Changed tells that the state is worth saving, End that a client ends the daemon.
	Changed, End bool
}

// Run is a program to be executed.
type Run struct {
	Of Ref
	// Program is looked for in the directories of the configuration.
	Program string
	Args    []string
	// Env is added to the environment.
	Env   []string
	Input string
}

// event is an entry of a history.
type event struct {
	at   time.Time
	text string
}

// New returns the machine of a configuration. All services begin untested, with the
// saved state as far as it is theirs.
func New(cfg *Config, saved *State, seed uint64, now time.Time) *Machine {
	m := &Machine{cfg: cfg, rand: rand.New(rand.NewPCG(seed, 0)), hosts: map[string]bool{}, watches: map[string]bool{}, most: cfg.HistLength}
	for _, w := range cfg.Watches {
		for _, s := range w.Services {
			x := &service{Service: s, group: w.Group, due: now, Kept: Kept{Status: untested, Last: untested}}
			if cfg.RandStart > 0 {
				x.due = now.Add(time.Duration(m.rand.Int64N(int64(cfg.RandStart))))
			}
			if s.Interval <= 0 {
				x.due = now.Add(never)
			}
			if s.TrapTimeout > 0 {
				x.trapBy = now.Add(s.TrapTimeout)
			}
			for _, r := range s.Rules {
				x.rules = append(x.rules, &rules{Rules: r})
			}
			m.services = append(m.services, x)
		}
	}
	m.restore(saved)
	for _, s := range m.services {
		for _, r := range s.rules {
			if r.When.Has(now) {
				m.call(s, r.Startup, "startup", now)
			}
		}
	}
	return m
}

// never is when the monitor of a service without an interval runs by itself.
const never = 100 * 365 * 24 * time.Hour

// Ready returns what has to be done since the last call.
func (m *Machine) Ready() Ready {
	r := m.out
	m.out = Ready{}
	return r
}

func (m *Machine) log(format string, args ...any) {
	m.out.Log = append(m.out.Log, fmt.Sprintf(format, args...))
}

func (m *Machine) find(r Ref) *service {
	for _, s := range m.services {
		if s.group == r.Group && s.Name == r.Service {
			return s
		}
	}
	return nil
}

// Next is when [Machine.Tick] has something to do.
func (m *Machine) Next(now time.Time) time.Time {
	next := now.Add(time.Hour)
	for _, s := range m.services {
		for _, at := range []time.Time{s.trapBy, s.trapUntil} {
			if !at.IsZero() && at.Before(next) {
				next = at
			}
		}
		if len(s.Monitor) > 0 && !s.running && m.stopped.IsZero() && m.running < m.cfg.MaxProcs && !m.watches[s.group] && s.due.Before(next) {
			next = s.due
		}
	}
	return next
}

// Tick starts the monitors that are due, the longest waiting first, and ends the wait
// for traps.
func (m *Machine) Tick(now time.Time) {
	for _, s := range m.services {
		if !s.trapBy.IsZero() && !now.Before(s.trapBy) {
			s.trapBy = now.Add(s.TrapTimeout)
			m.take(s, result{code: 1, status: timedOut, kind: "traptimeout", summary: "timeout: no trap within " + s.TrapTimeout.String()}, now)
		}
		if !s.trapUntil.IsZero() && !now.Before(s.trapUntil) {
			s.trapUntil = time.Time{}
			m.take(s, result{status: succeeded, kind: "trap"}, now)
		}
	}
	if !m.stopped.IsZero() {
		return
	}
	var due []*service
	for _, s := range m.services {
		if len(s.Monitor) > 0 && !s.running && !m.watches[s.group] && !s.due.After(now) {
			due = append(due, s)
		}
	}
	slices.SortStableFunc(due, func(a, b *service) int { return a.due.Compare(b.due) })
	for _, s := range due {
		if m.running >= m.cfg.MaxProcs {
			return
		}
		m.start(s, now)
	}
}

// start runs the monitor of a service, unless something speaks against it.
func (m *Machine) start(s *service, now time.Time) {
	every := s.Interval
	if s.Status == failed && s.FailureInterval > 0 {
		every = s.FailureInterval
	}
	if s.Interval <= 0 {
		every = never
	}
	s.due = now.Add(every)
	if s.Skew > 0 {
		s.due = s.due.Add(time.Duration(m.rand.Int64N(int64(2*s.Skew))) - s.Skew)
	}
	hosts := m.members(s)
	if len(hosts) == 0 && !s.AllowEmpty && !s.NoHosts {
		m.log("%s/%s: the monitor does not run: all hosts are disabled", s.group, s.Name)
		return
	}
	if s.ExcludePeriod != nil && s.ExcludePeriod.Has(now) || !m.holds(s, SuppressMonitors, now) {
		return
	}
	args := slices.Clone(s.Monitor[1:])
	if !s.NoHosts {
		args = append(args, hosts...)
	}
	s.running, s.Checked = true, now
	m.running++
	m.out.Monitors = append(m.out.Monitors, Run{Of: s.ref(), Program: s.Monitor[0], Args: args, Env: m.env(s)})
}

// members are the hosts of a service that are to be looked at.
func (m *Machine) members(s *service) (out []string) {
	suspended := ""
	if d := s.Depend[SuppressHosts]; d != nil {
		for _, r := range d.Refs {
			if p := m.find(r); p != nil && !p.Status.good() {
				suspended += " " + p.Summary + " "
			}
		}
	}
	for _, h := range m.cfg.Groups[s.group] {
		if !m.hosts[h] && !slices.Contains(s.ExcludeHosts, h) && !slices.Contains(strings.Fields(suspended), h) {
			out = append(out, h)
		}
	}
	return out
}

// maxDepth ends conditions that lead back to themselves.
const maxDepth = 10

// holds tells whether the condition of a service is true: the services it names work, and
// have for long enough, and so do those that they depend on.
func (m *Machine) holds(s *service, b Behavior, now time.Time) bool {
	return m.holdsWithin(s, b, now, maxDepth)
}

func (m *Machine) holdsWithin(s *service, b Behavior, now time.Time, depth int) bool {
	d := s.Depend[b]
	return d == nil || depth == 0 || d.Holds(func(r Ref) bool {
		p := m.find(r)
		return p == nil || p.Status.good() && (s.DepMemory == 0 || p.LastFailure.IsZero() || now.Sub(p.LastFailure) > s.DepMemory) && m.holdsWithin(p, b, now, depth-1)
	})
}

// Result takes what a monitor has said: its exit code and output.
func (m *Machine) Result(r Ref, code int, output string, now time.Time) {
	m.running--
	s := m.find(r)
	if s == nil {
		return
	}
	s.running, s.took = false, now.Sub(s.Checked)
	res := result{code: code, status: succeeded, kind: "failure"}
	if code != 0 {
		res.status = failed
	}
	res.summary, res.detail, _ = strings.Cut(output, "\n")
	m.take(s, res, now)
}

// Unknown takes a monitor that could not be run: nothing is known of its service, and
// nobody is told that it fails.
func (m *Machine) Unknown(r Ref, err error, now time.Time) {
	m.running--
	if s := m.find(r); s != nil {
		s.running = false
		s.Summary, s.Detail = "unknown: "+err.Error(), ""
		if s.Status.good() {
			s.Last, s.Status = s.Status, unknown
		}
		m.out.Changed = true
	}
}
