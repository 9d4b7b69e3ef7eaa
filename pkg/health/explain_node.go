package health

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing/devices"
)

// The explain files put results of the policy engine into words, for the commands and the
// console: the fate of a node, scores, failed actions and when they are tried again.

// Fate is what there is to say about a node.
type Fate struct {
	*devices.Plan
	// Status is the word of crm_mon for it.
	Status string `json:"status"`
	// Enabled is stonith-enabled.
	Enabled bool `json:"fencing_enabled"`
	// Planned are the causes for which it is to be fenced now.
	Planned []string `json:"planned,omitempty"`
	// General are problems of the configuration that concern more than this node.
	General []string `json:"general_problems,omitempty"`
	// Loss and Timing are set by [Fate.AddLoss].
	Loss   *Loss    `json:"loss,omitempty"`
	Timing []string `json:"timing,omitempty"`
	// unchecked are the resources that would go to a node which has not checked them.
	unchecked []string
}

// FateOf explains a node, for a result of the policy engine on a document.
func FateOf(root *cib.Element, res *pengine.Result, n pengine.Node) *Fate {
	c := devices.Read(root, res)
	a := &Fate{Plan: c.Plan(n.Name()), Status: n.Status(), Enabled: c.Enabled, General: c.Problems}
	for _, g := range res.Graph.Actions {
		if g.Kind == pengine.CRMEvent && g.Operation == "stonith" && g.Node == n.Name() {
			a.Planned = append(a.Planned, g.Cause)
		}
	}
	return a
}

// String is the text that "quorate why" prints.
func (a *Fate) String() string {
	out := &strings.Builder{}
	fmt.Fprintf(out, "%s is %s\n", a.Node, strings.Replace(a.Status, "maintenance", "in maintenance", 1))
	for _, s := range a.Planned {
		fmt.Fprintf(out, "  planned: %s\n", s)
	}
	if !a.Enabled {
		fmt.Fprintf(out, "  fencing is off (stonith-enabled=false)\n")
	}
	for _, s := range append(a.Problems, a.General...) {
		fmt.Fprintf(out, "  problem: %s\n", s)
	}
	if len(a.Steps) > 0 {
		fmt.Fprintf(out, "  configured to fence it, with %d attempts in a row at most:\n", a.Attempts)
	}
	for _, s := range a.Steps {
		name := "any"
		if s.Level != "" {
			name = fmt.Sprintf("level %d (%s)", s.Index, s.Level)
		}
		for _, u := range s.Uses {
			fmt.Fprintf(out, "    %s: %s\n", name, use(u))
			name = strings.Repeat(" ", len(name)-3) + "and"
		}
	}
	a.printLoss(out)
	return out.String()
}

// use is a device's part in one line.
func use(u devices.Use) string {
	s := u.Device
	switch {
	case u.Argument == "none":
		s += " without the node's name"
	case u.Argument != "":
		s += fmt.Sprintf(" with %s=%s", u.Argument, u.Port)
	default:
		s += " as " + u.Port
	}
	if u.Reach == devices.Unknown {
		s += " if it can: only the device could say"
	}
	if u.Most > 0 {
		s += ", after " + span(u.Least)
		if u.Least != u.Most {
			s += " to " + span(u.Most)
		}
	}
	for i, x := range u.Actions {
		s += fmt.Sprintf("%s %s (%s, %d tries)", [...]string{",", ", and once all are off"}[min(i, 1)], x.Command, span(x.Timeout), x.Tries)
	}
	switch {
	case u.Parallel < 0:
		s += ", any number of nodes at once"
	case u.Parallel > 1:
		s += fmt.Sprintf(", up to %d nodes at once", u.Parallel)
	}
	if u.Unfences {
		s += ", which must let it in again afterwards"
	}
	return s
}

// span is a time without the zeros of minutes and seconds.
func span(d time.Duration) string {
	if d < time.Second || d%time.Second != 0 {
		return d.String()
	}
	return fmt.Sprintf("%ds", d/time.Second)
}
