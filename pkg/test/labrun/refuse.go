package labrun

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/pkg/test/sim"
)

// verbs that a lab can do.
var verbs = map[string]bool{"crash": true, "boot": true, "kill": true, "start": true, "stop": true, "hang": true, "cut": true,
	"isolate": true, "mend": true, "loss": true, "standby": true, "online": true, "confirm": true, "edit": true, "set": true, "expect": true}

// Refuse names everything in a scenario that a lab cannot do.
func Refuse(sc *sim.Scenario) error {
	var bad []string
	if len(sc.Spares) > 0 {
		bad = append(bad, "spare")
	}
	if sc.RandomViews || sc.DirectedViews {
		bad = append(bad, "views random or directed")
	}
	if sc.Loose {
		bad = append(bad, "sessions loose")
	}
	if sc.Steady {
		bad = append(bad, "steady")
	}
	if sc.Served != "" {
		bad = append(bad, "served")
	}
	if sc.NoReset {
		bad = append(bad, "noreset")
	}
	if len(sc.Models) > 0 {
		bad = append(bad, "resource (real agents take the time they take)")
	}
	if devices := sim.FenceDevices(sc.CIB); len(devices) > 0 {
		bad = append(bad, fmt.Sprintf("fence devices (there is no power switch here): %s", strings.Join(devices, ", ")))
	}
	for i := range sc.Steps {
		if e := &sc.Steps[i]; e.Upon != "" {
			bad = append(bad, fmt.Sprintf("line %d: upon %s", e.Line, e.Upon))
		} else if e.Verb == "expect" && e.Name == "promoted" {
			bad = append(bad, fmt.Sprintf("line %d: expect promoted", e.Line))
		} else if !verbs[e.Verb] {
			bad = append(bad, fmt.Sprintf("line %d: %s", e.Line, strings.TrimSpace(e.Verb+" "+e.Kind)))
		}
	}
	if len(bad) > 0 {
		return fmt.Errorf("%w: %s", ErrRefused, strings.Join(bad, "; "))
	}
	if n := len(sc.Nodes) + len(sc.Arbiters); n > 20 {
		return fmt.Errorf("%w: %d nodes, at most 20 are possible here", ErrRefused, n)
	}
	return nil
}
