package mon

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// protocolVersion is that of mon 1.3.
const protocolVersion = "9745"

// Command carries out a line of a client and returns the answer: lines, and last one that
// begins with 220 or 520.
func (m *Machine) Command(line string, now time.Time) string {
	words := strings.Fields(line)
	if len(words) == 0 {
		return "520 invalid command\n"
	}
	name, args := words[0], words[1:]
	f := map[string]func([]string, time.Time) (string, error){
		"list": m.list, "disable": m.disable, "enable": m.disable, "ack": m.ack, "set": m.set, "get": m.get, "test": m.test, "stop": m.schedule, "start": m.schedule,
		"clear":   m.clear,
		"version": func([]string, time.Time) (string, error) { return "version " + protocolVersion + "\n", nil },
		"servertime": func([]string, time.Time) (string, error) {
			return seconds(now) + " " + now.Format(time.ANSIC) + "\n", nil
		},
		// The state is saved at each change.
		"savestate": func([]string, time.Time) (string, error) { m.out.Changed = true; return "", nil },
		"loadstate": func([]string, time.Time) (string, error) { return "", nil },
		"term":      func([]string, time.Time) (string, error) { m.out.End = true; return "", nil },
	}[name]
	if f == nil {
		return "520 invalid command\n"
	}
	if name == "enable" || name == "stop" || name == "disable" || name == "start" {
		args = words
	}
	text, err := f(args, now)
	if err != nil {
		return fmt.Sprintf("520 %v\n", err)
	}
	done := name + " completed"
	switch {
	case name == "term":
		done = "terminating server"
	case (name == "list" || name == "test" || name == "disable") && len(words) > 1:
		done = name + " " + words[1] + " completed"
	}
	return text + "220 " + done + "\n"
}

// list answers "list WHAT".
func (m *Machine) list(args []string, now time.Time) (string, error) {
	if len(args) == 0 {
		return "", fmt.Errorf("unknown list command")
	}
	var b strings.Builder
	history := func(h []event, escaped bool) {
		for _, e := range h {
			if escaped {
				e.text = escape(e.text)
			}
			b.WriteString(e.text + "\n")
		}
	}
	switch args[0] {
	case "opstatus", "successes", "failures":
		for _, w := range args[1:] {
			g, s, _ := strings.Cut(w, ",")
			if m.find(Ref{Group: g, Service: s}) == nil {
				return "", fmt.Errorf("%s does not exist", w)
			}
		}
		for _, s := range m.services {
			if len(args) > 1 && !slices.Contains(args[1:], s.group+","+s.Name) || args[0] == "failures" && s.Status.good() ||
				args[0] == "successes" && (!s.Status.good() || s.Status == untested) {
				continue
			}
			b.WriteString(m.line(s, now) + "\n")
		}
	case "group":
		if len(args) < 2 || m.cfg.Groups[args[1]] == nil {
			return "", fmt.Errorf("list group error, undefined group")
		}
		fmt.Fprintf(&b, "hostgroup %s %s\n", args[1], strings.Join(m.cfg.Groups[args[1]], " "))
	case "disabled":
		for _, l := range m.disabledList() {
			b.WriteString(l + "\n")
		}
	case "alerthist":
		history(m.alerts, true)
	case "failurehist":
		history(m.failures, true)
	case "dtlog":
		history(m.outages, false)
	case "watch":
		for _, s := range m.services {
			fmt.Fprintf(&b, "%s %s\n", s.group, s.Name)
		}
	case "descriptions":
		for _, s := range m.services {
			fmt.Fprintf(&b, "%s %s %s\n", s.group, s.Name, escape(s.Description))
		}
	case "deps":
		for _, s := range m.services {
			text, refs := "NONE", []string{}
			for _, d := range s.Depend {
				text = d.Text
				for _, r := range d.Refs {
					refs = append(refs, r.Group+":"+r.Service)
				}
			}
			if len(refs) == 0 {
				refs = []string{"NONE"}
			}
			fmt.Fprintf(&b, "exp %s %s '%s'\ncmp %s %s %s\n", s.group, s.Name, text, s.group, s.Name, strings.Join(refs, " "))
		}
	case "state":
		if m.stopped.IsZero() {
			b.WriteString("scheduler running\n")
		} else {
			fmt.Fprintf(&b, "scheduler stopped since %s\n", seconds(m.stopped))
		}
	case "aliases", "aliasgroups", "views", "pids":
	default:
		return "", fmt.Errorf("unknown list command")
	}
	return b.String(), nil
}

// disable answers disable and enable: words are the whole line.
func (m *Machine) disable(words []string, now time.Time) (string, error) {
	on, what, args := words[0] == "disable", "", []string(nil)
	if len(words) > 2 {
		what, args = words[1], words[2:]
	}
	m.out.Changed = true
	switch what {
	case "host":
		for _, h := range args {
			known := false
			for _, g := range m.cfg.Groups {
				known = known || slices.Contains(g, h)
			}
			if !known {
				return "", fmt.Errorf("%s host failed, host(s) %s do not exist", words[0], h)
			}
		}
		for _, h := range args {
			if m.hosts[h] = true; !on {
				delete(m.hosts, h)
			}
		}
	case "watch":
		if !slices.ContainsFunc(m.cfg.Watches, func(w *Watch) bool { return w.Group == args[0] }) {
			return "", fmt.Errorf("%s error, unknown watch", words[0])
		}
		if m.watches[args[0]] = true; !on {
			delete(m.watches, args[0])
		}
	case "service":
		s := m.serviceOf(args)
		if s == nil {
			return "", fmt.Errorf("%s error, unknown service", words[0])
		}
		s.disabled = on
	default:
		return "", fmt.Errorf("%s what? host, watch or service", words[0])
	}
	return "", nil
}

func (m *Machine) ack(args []string, now time.Time) (string, error) {
	s := m.serviceOf(args)
	if s == nil {
		return "", fmt.Errorf("unknown service")
	}
	if s.Status.good() {
		return "", fmt.Errorf("service is in a non-failure state")
	}
	s.Ack, s.AckText, m.out.Changed = now, unescape(strings.Join(args[2:], " ")), true
	return "", nil
}

// get shows a variable of a service, or of the server.
func (m *Machine) get(args []string, now time.Time) (string, error) {
	if len(args) == 1 && args[0] == "maxkeep" {
		return fmt.Sprintf("maxkeep = %d\n", m.most), nil
	}
	s := m.serviceOf(args)
	if s == nil || len(args) < 3 {
		return "", fmt.Errorf("%s not defined", strings.Join(args, ","))
	}
	for _, w := range strings.Fields(m.line(s, now)) {
		if k, v, _ := strings.Cut(w, "="); k == args[2] {
			return fmt.Sprintf("%s %s %s='%s'\n", s.group, s.Name, k, v), nil
		}
	}
	return "", fmt.Errorf("%s not defined", strings.Join(args, ","))
}

// set changes what can be changed until the next reset: maxkeep, the interval of a
// service, and its status.
func (m *Machine) set(args []string, now time.Time) (string, error) {
	m.out.Changed = true
	if len(args) == 2 && args[0] == "maxkeep" {
		n, err := strconv.Atoi(args[1])
		if err != nil || n < 1 {
			return "", fmt.Errorf("maxkeep is a number of entries")
		}
		m.most = n
		return "", nil
	}
	if len(args) == 4 && args[0] == "opstatus" {
		s, n := m.serviceOf(args[1:]), slices.Index(statusWords, args[3])
		if v, err := strconv.Atoi(args[3]); err == nil && v >= 0 && v < len(statusWords) {
			n = v
		}
		if s == nil || n < 0 {
			return "", fmt.Errorf("set opstatus wants a group, a service and one of %s", strings.Join(statusWords, ", "))
		}
		s.Status = status(n)
		return "", nil
	}
	s := m.serviceOf(args)
	if s == nil || len(args) != 4 {
		return "", fmt.Errorf("%s not defined", strings.Join(args, ","))
	}
	d, err := ParseTime(args[3])
	if args[2] != "interval" || err != nil || d <= 0 {
		return "", fmt.Errorf("%s cannot be set here; change the configuration and reset", args[2])
	}
	changed := *s.Service
	changed.Interval = d
	s.Service = &changed
	if soon := now.Add(d); soon.Before(s.due) {
		s.due = soon
	}
	return m.get(args[:3], now)
}

// statusWords are the names of the states in traps, by their numbers.
var statusWords = []string{"fail", "ok", "coldstart", "warmstart", "linkdown", "unknown", "timeout", "untested"}

// test runs a monitor at once, or calls alerts as a rehearsal.
func (m *Machine) test(args []string, now time.Time) (string, error) {
	if len(args) == 1 && args[0] == "config" {
		_, _, err := Load(m.cfg.File)
		if err != nil {
			return "", err
		}
		return "", nil
	}
	s := m.serviceOf(args[min(1, len(args)):])
	if s == nil {
		return "", fmt.Errorf("unknown service")
	}
	if args[0] == "monitor" {
		s.due = now
		return "", nil
	}
	if len(args) < 5 {
		return "", fmt.Errorf("test %s wants a group, a service, an exit code and a period", args[0])
	}
	for _, r := range s.rules {
		if r.Label != strings.Join(args[4:], " ") {
			continue
		}
		list := map[string][]Alert{"alert": r.Alerts, "upalert": r.UpAlerts, "startupalert": r.Startup}[args[0]]
		code, history := s.Code, m.alerts
		s.Code, _ = strconv.Atoi(args[3])
		m.call(s, list, "test", now)
		s.Code, m.alerts = code, history // a rehearsal is no alert
		return "", nil
	}
	return "", fmt.Errorf("period not defined")
}

func (m *Machine) schedule(words []string, now time.Time) (string, error) {
	if m.stopped = (time.Time{}); words[0] == "stop" {
		m.stopped = now
	}
	return "", nil
}

// clear answers "clear timers GROUP SERVICE": the next failure is told at once.
func (m *Machine) clear(args []string, _ time.Time) (string, error) {
	s := m.serviceOf(args[min(1, len(args)):])
	if s == nil || args[0] != "timers" {
		return "", fmt.Errorf("unknown group or service")
	}
	for _, r := range s.rules {
		r.last = time.Time{}
	}
	return "", nil
}
