package mon

import (
	"fmt"
	"strings"
	"time"
)

// maxRecent is how many failures alertafter can count.
const maxRecent = 1000

// result is what a monitor or a trap says of a service.
type result struct {
	code            int
	status          status
	summary, detail string
	// kind is MON_ALERTTYPE of an alert for it.
	kind string
}

// take makes a result the state of the service, and calls who wants to know.
func (m *Machine) take(s *service, r result, now time.Time) {
	m.out.Changed = true
	was, summary, detail := s.Status, s.Summary, s.Detail
	s.Last, s.Status, s.Code, s.Summary, s.Detail = was, r.status, r.code, r.summary, r.detail
	if r.status.good() {
		s.LastSuccess = now
		if !was.good() {
			m.recovered(s, now)
		}
		s.Failures, s.Alerts = 0, 0
		s.Ack, s.AckText = time.Time{}, ""
		for _, p := range s.rules {
			if p.sent = 0; !p.Strict {
				p.last = time.Time{}
			}
		}
	} else {
		if was.good() {
			s.FirstFailure = now
			m.log("failure of %s/%s: %s", s.group, s.Name, r.summary)
		}
		s.Failures++
		s.LastFailure, s.Failed = now, [2]string{r.summary, r.detail}
		s.recent = append(s.recent[max(0, len(s.recent)-maxRecent):], now)
		m.failures = m.remember(m.failures, now, fmt.Sprintf("%s %s %s %s", s.group, s.Name, seconds(now), r.summary))
		if s.UnackSummary && summary != r.summary {
			s.Ack, s.AckText = time.Time{}, ""
		}
		quiet := s.disabled || m.watches[s.group] || !s.Ack.IsZero() || !m.holds(s, SuppressAlerts, now)
		for _, p := range s.rules {
			if !quiet && p.wants(s, now, !was.good() && summary == r.summary, detail == r.detail) {
				p.last = now
				p.sent++
				s.Alerts++
				s.LastAlert = now
				m.call(s, p.Alerts, r.kind, now)
			}
		}
	}
	if s.Redistribute != nil {
		m.call(s, []Alert{*s.Redistribute}, r.kind, now)
	}
}

// wants tells whether a failure is worth an alert of this period now. same tells that the
// summary is that of the last run, which failed too, and sameDetail the rest of it.
func (p *rules) wants(s *service, now time.Time, same, sameDetail bool) bool {
	if len(p.Alerts) == 0 || !p.When.Has(now) || p.Most > 0 && p.sent >= p.Most {
		return false
	}
	switch {
	case p.AfterTime > 0:
		if now.Sub(s.FirstFailure) < p.AfterTime {
			return false
		}
	case p.AfterWithin > 0:
		n := 0
		for _, at := range s.recent {
			if now.Sub(at) <= p.AfterWithin {
				n++
			}
		}
		if n < p.After {
			return false
		}
	case s.Failures < p.After:
		return false
	}
	if p.last.IsZero() || now.Sub(p.last) >= p.Every {
		return true
	}
	return !p.Strict && (!same || p.Detail && !sameDetail)
}

// recovered tells the end of a failure.
func (m *Machine) recovered(s *service, now time.Time) {
	lasted := now.Sub(s.FirstFailure)
	m.log("%s/%s works again after %s", s.group, s.Name, lasted.Round(time.Second))
	line := fmt.Sprintf("%s %s %s %s %d %d %s", seconds(now), s.group, s.Name, seconds(s.FirstFailure), int(lasted/time.Second), int(s.Interval/time.Second), s.Failed[0])
	m.outages = m.remember(m.outages, now, line)
	m.out.Outages = append(m.out.Outages, line)
	if s.disabled || m.watches[s.group] {
		return
	}
	for _, p := range s.rules {
		if p.When.Has(now) && (p.sent > 0 || p.Always) && lasted >= p.UpAfter {
			m.call(s, p.UpAlerts, "up", now)
		}
	}
}

// call has alert programs executed.
func (m *Machine) call(s *service, alerts []Alert, kind string, now time.Time) {
	var hosts []string
	hosts = append(hosts, m.cfg.Groups[s.group]...)
	for _, a := range alerts {
		if a.Codes[0] > 0 && kind != "up" && (s.Code < a.Codes[0] || s.Code > a.Codes[1]) {
			continue
		}
		args := []string{"-s", s.Name, "-g", s.group, "-h", strings.Join(hosts, " "), "-t", seconds(now)}
		if flag := map[string]string{"up": "-u", "trap": "-T", "traptimeout": "-O"}[kind]; flag != "" {
			args = append(args, flag)
		}
		said := [2]string{s.Summary, s.Detail}
		if kind == "up" {
			said = s.Failed
		}
		env := append(m.env(s), fmt.Sprintf("MON_RETVAL=%d", s.Code), fmt.Sprintf("MON_OPSTATUS=%d", s.Status), "MON_ALERTTYPE="+kind, "MON_LAST_SUMMARY="+said[0], "MON_LAST_OUTPUT="+said[0]+"\n"+said[1])
		if !s.Ack.IsZero() {
			env = append(env, "MON_ACK="+s.AckText)
		}
		m.out.Alerts = append(m.out.Alerts, Run{Of: s.ref(), Program: a.Program, Args: append(args, a.Args...), Env: env, Input: said[0] + "\n" + said[1]})
		word := map[string]string{"up": "upalert", "startup": "startupalert"}[kind]
		if word == "" {
			word = "alert"
		}
		line := fmt.Sprintf("%s %s %s %s %s (%s) %s", word, s.group, s.Name, seconds(now), a.Program, strings.Join(a.Args, " "), said[0])
		m.alerts = m.remember(m.alerts, now, line)
		m.out.History = append(m.out.History, line)
	}
}

// remember adds to a history of limited length.
func (m *Machine) remember(h []event, now time.Time, text string) []event {
	h = append(h, event{now, text})
	return h[max(0, len(h)-max(1, m.most)):]
}
