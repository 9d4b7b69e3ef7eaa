package crmmon

import (
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/fencing"
)

// Sections of the history of fencing, by the names that --include has for them.
const (
	fencingFailed    = "fencing-failed"
	fencingPending   = "fencing-pending"
	fencingSucceeded = "fencing-succeeded"
)

// fencing lists fencing operations: those that failed and those that wait, and on
// demand all.
func (p *printer) fencing() {
	last := "last "
	if p.o.FencingDetail {
		last = ""
	}
	list := func(title string, states ...string) {
		titled := false
		for _, e := range p.o.Fencing {
			for _, s := range states {
				if e.Status != s || !p.c.onNode(e.Target) {
					continue
				}
				if !titled {
					titled = true
					p.title(title)
				}
				p.item(1, FencingText(e, last, p.o.timeOf(e)))
			}
		}
	}
	if !p.o.Hide[fencingFailed] {
		list("Failed Fencing Actions", fencing.Failed)
	}
	switch {
	case !p.o.Hide[fencingSucceeded] && !p.o.Hide[fencingPending]:
		list("Fencing History", fencing.Pending, fencing.Success)
	case !p.o.Hide[fencingSucceeded]:
		list("Fencing History", fencing.Success)
	case !p.o.Hide[fencingPending]:
		list("Pending Fencing Actions", fencing.Pending)
	}
}

// timeOf is when an event ended, as it is shown.
func (o *Options) timeOf(e fencing.Event) string {
	if e.Completed == 0 {
		return ""
	}
	return compat.Time(e.Time().In(o.Now.Location()))
}

// FencingText is the line of crm_mon on a fencing operation; last is "last " where
// only the newest of its kind is meant.
func FencingText(e fencing.Event, last, when string) string {
	text := e.Verb() + " of " + e.Target
	if e.Delegate != "" {
		text += " by " + e.Delegate
	}
	text += fmt.Sprintf(" for %s@%s %s", e.Client, e.Origin, last)
	switch e.Status {
	case fencing.Pending:
		return text + "pending"
	case fencing.Failed:
		return text + "failed at " + when
	}
	return text + "successful at " + when
}

// FencingXML is an event in the schema of Pacemaker's tools.
func FencingXML(e fencing.Event, when string) *cib.Element {
	x := cib.New("fence_event", "action", e.Action, "target", e.Target, "client", e.Client, "origin", e.Origin, "status", e.Status)
	for _, a := range [][2]string{{"delegate", e.Delegate}, {"exit-reason", e.Reason}, {"completed", when}} {
		if a[1] != "" {
			x = x.WithAttr(a[0], a[1])
		}
	}
	return x
}

func (c *cluster) fencingXML() *cib.Element {
	e := cib.New("fence_history")
	for _, x := range c.o.Fencing {
		if c.onNode(x.Target) {
			e.Children = append(e.Children, FencingXML(x, c.o.timeOf(x)))
		}
	}
	return e
}
