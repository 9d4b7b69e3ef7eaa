package controller

import (
	"maps"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// refresh is the cleanup of many resources in a cluster that was idle. Every forgotten
// history and every probe that finds its resource asks for a new decision, so the DC
// waits while they keep arriving. Any other reason for a decision ends the wait for good.
type refresh struct {
	active bool
	until  time.Time // when the DC decides if nothing more is reported
}

const (
	refreshReason = "resources are being probed again"
	// refreshLeast is the number of resources from which the wait pays.
	refreshLeast = 200
	// How long the DC waits for the next part of a cleanup, and for the next probe that is in flight.
	cleanupWait = 500 * time.Millisecond
	probeWait   = 5 * time.Second
)

func (r refresh) flowing(now time.Time) bool { return r.active && now.Before(r.until) }

// progress notes that a report has arrived.
func (d *dc) progress(now time.Time) {
	if d.refresh.until = now.Add(probeWait); d.engine == nil && len(d.carried) < refreshLeast {
		d.refresh.until = now.Add(cleanupWait)
	}
}

// cleanProbe reports whether a result is that of a probe which found nothing wrong.
func (msg *message) cleanProbe() bool {
	return msg.Operation == "monitor" && msg.IntervalMS == 0 && msg.Status == int(lrmcore.Done) &&
		(msg.RC == lrmcore.OK || msg.RC == lrmcore.NotRunning || msg.RC == lrmcore.RunningPromoted)
}

// CleanupAll is [Machine.Cleanup] for several resources, in one message to each member.
func (m *Machine) CleanupAll(now time.Time, resources []string, node, operation string) {
	m.now = now
	if len(resources) == 1 || node != "" && !m.view.Has(node) {
		for _, resource := range resources {
			m.Cleanup(now, resource, node, operation)
		}
		return
	}
	for _, mem := range m.view.Members {
		if node == "" || node == mem.Name {
			m.send(mem.Name, &message{Kind: msgForgetMany, Names: resources, Operation: operation})
		}
	}
}

// forgetMany cleans the histories and failures of resources on this node.
func (m *Machine) forgetMany(resources []string, operation string) {
	names, resources := m.probeRemoved(resources...)
	report := &message{Kind: msgForgotten, Names: names, Attrs: map[string]*string{}}
	for _, name := range report.Names {
		m.eraseHistory(name)
		m.do(Forget{name})
		report.Resources = append(report.Resources, m.resourceText(name)...) // what is in flight
	}
	for _, resource := range resources {
		maps.Copy(report.Attrs, m.forgetFailures(resource, operation))
	}
	m.send(m.view.DC, report)
}

// forgotten takes the report of forgetMany on the DC.
func (m *Machine) forgotten(n *nodeStatus, msg *message) {
	for _, name := range msg.Names {
		n.hist.forget(name)
	}
	for _, e := range m.parseAll("history of "+n.uname, msg.Resources...) {
		n.hist.merge(e)
	}
	for _, name := range msg.Names {
		m.keepCarried(n, name)
	}
	for name := range msg.Attrs {
		delete(n.attrs, name)
	}
	m.touched(n)
	d := m.dc
	d.refresh.active = d.refresh.active || m.state == Idle && d.wanted == "" && len(msg.Names) >= refreshLeast
	d.progress(m.now)
	if d.refresh.active && m.state == Idle { // who waits for S_IDLE must wait for the probes
		m.to(PolicyEngine, "I_PE_CALC", "C_FSA_INTERNAL", "do_pe_invoke")
	}
	m.want(refreshReason)
}
