package mon

import (
	"fmt"
	"strconv"
	"time"
)

// status is the operational status of a service, as clients and traps know it.
type status int

const (
	failed status = iota
	succeeded
	coldStart
	warmStart
	linkDown
	unknown
	timedOut
	untested
)

// good tells the states that let dependent services be.
func (s status) good() bool {
	switch s {
	case failed, linkDown, timedOut:
		return false
	}
	return true
}

// service is a service with what is known of it.
type service struct {
	*Service
	group string
	Kept
	rules    []*rules
	due      time.Time
	running  bool
	took     time.Duration
	disabled bool
	// trapBy is when a trap is due, trapUntil when the last one is over.
	trapBy, trapUntil time.Time
	// recent are the moments of the last failures, for alertafter.
	recent []time.Time
}

// Kept is what a service leaves to the next run of the daemon.
type Kept struct {
	Status status `json:"status"`
	// Last is the status before.
	Last   status `json:"last"`
	Code   int    `json:"code"`
	Alerts int    `json:"alerts"`
	// Failures are those in a row.
	Failures                                        int       `json:"failures"`
	Checked, LastSuccess, LastFailure, FirstFailure time.Time `json:",omitzero"`
	LastAlert, LastTrap                             time.Time `json:",omitzero"`
	TrapFrom                                        string    `json:",omitempty"`
	Summary, Detail                                 string
	// Failed is the summary and detail of the last failure.
	Failed [2]string
	// Ack is when somebody has acknowledged the failure, AckText what he said.
	Ack     time.Time `json:",omitzero"`
	AckText string    `json:",omitempty"`
}

// rules are the alerts of a period with what they have done.
type rules struct {
	*Rules
	last time.Time
	sent int
}

func (s *service) ref() Ref { return Ref{Group: s.group, Service: s.Name} }

// seconds is a time as mon writes it; 0 is never.
func seconds(t time.Time) string {
	if t.IsZero() {
		return "0"
	}
	return strconv.FormatInt(t.Unix(), 10)
}

// env is what monitors and alerts learn about a service.
func (m *Machine) env(s *service) []string {
	e := append([]string(nil), s.Env...)
	depend := "1"
	for b := range s.Depend {
		if !m.holds(s, b, s.Checked) {
			depend = "0"
		}
	}
	return append(e, "MON_LAST_SUMMARY="+s.Summary, "MON_LAST_OUTPUT="+s.Summary+"\n"+s.Detail, "MON_LAST_FAILURE="+seconds(s.LastFailure),
		"MON_FIRST_FAILURE="+seconds(s.FirstFailure), "MON_LAST_SUCCESS="+seconds(s.LastSuccess), "MON_DESCRIPTION="+s.Description, "MON_DEPEND_STATUS="+depend,
		"MON_GROUP="+s.group, "MON_SERVICE="+s.Name, "MON_LOGDIR="+m.cfg.LogDir, "MON_STATEDIR="+m.cfg.StateDir, "MON_CFBASEDIR="+m.cfg.ConfigDir)
}

// line is the service as "list opstatus" shows it.
func (m *Machine) line(s *service, now time.Time) string {
	flag := func(b bool) int {
		if b {
			return 1
		}
		return 0
	}
	depends := func(b Behavior) string {
		if d := s.Depend[b]; d != nil {
			return escape(d.Text)
		}
		return ""
	}
	command := ""
	for i, w := range s.Monitor {
		if i > 0 {
			command += " "
		}
		command += w
	}
	dep := ""
	for b := range s.Depend {
		dep = strconv.Itoa(flag(m.holds(s, b, now)))
	}
	out := fmt.Sprintf("group=%s service=%s opstatus=%d last_opstatus=%d exitval=%d timer=%d last_success=%s last_trap=%s last_traphost=%s last_check=%s ack=%s ackcomment=%s alerts_sent=%d "+
		"depstatus=%s depend= hostdepend=%s monitordepend=%s alertdepend=%s monitor=%s last_summary=%s last_detail=%s interval=%d monitor_duration=%d monitor_running=%d",
		s.group, s.Name, s.Status, s.Last, s.Code, max(0, int(s.due.Sub(now)/time.Second)), seconds(s.LastSuccess), seconds(s.LastTrap), s.TrapFrom, seconds(s.Checked), seconds(s.Ack), escape(s.AckText), s.Alerts,
		dep, depends(SuppressHosts), depends(SuppressMonitors), depends(SuppressAlerts), escape(command), escape(s.Summary), escape(s.Detail),
		int(s.Interval/time.Second), int(s.took/time.Second), flag(s.running))
	if !s.Status.good() {
		out += fmt.Sprintf(" last_failure=%s last_alert=%s first_failure=%s failure_duration=%d", seconds(s.LastFailure), seconds(s.LastAlert), seconds(s.FirstFailure), int(now.Sub(s.FirstFailure)/time.Second))
	}
	return out
}
