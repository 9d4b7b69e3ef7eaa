package adminapi

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// TimerNames are the timers that can be changed in a running cluster, in their usual order.
var TimerNames = []string{"keepalive", "warntime", "deadtime", "address_deadtime", "initdead"}

// Timers are values by the names of [TimerNames].
type Timers map[string]time.Duration

// TimersOf returns all timers of an ha.cf, the derived ones too, and address_deadtime if it is set.
func TimersOf(c *hacf.Config) Timers {
	t := Timers{"keepalive": c.Keepalive, "warntime": c.Warntime, "deadtime": c.Deadtime, "initdead": c.Initdead}
	if c.AddressDeadtime != 0 {
		t["address_deadtime"] = c.AddressDeadtime
	}
	return t
}

// Unlike returns those of t that have another value in other.
func (t Timers) Unlike(other Timers) Timers {
	out := Timers{}
	for name, d := range t {
		if other[name] != d {
			out[name] = d
		}
	}
	return out
}

// Text writes one timer as ha.cf has it.
func (t Timers) Text(name string) string {
	if d := t[name]; d%time.Second != 0 {
		return fmt.Sprintf("%dms", d.Milliseconds())
	}
	return fmt.Sprint(int64(t[name] / time.Second))
}

func (t Timers) String() string {
	var parts []string
	for _, name := range TimerNames {
		if _, has := t[name]; has {
			parts = append(parts, name+" "+t.Text(name))
		}
	}
	return strings.Join(parts, ", ")
}

// Timing returns the periods that follow from an ha.cf, or why its timers cannot work.
func Timing(c *hacf.Config) (agree.Timing, error) {
	return agree.NewTiming(agree.TimingOptions{Keepalive: c.Keepalive, Deadtime: c.Deadtime, AddressDeadtime: c.AddressDeadtime, Initdead: c.Initdead, Watchdog: c.Watchdog != ""})
}

func withTimers(lines []string, t Timers) []string {
	for _, name := range TimerNames {
		if _, has := t[name]; !has {
			continue
		}
		set, found := name+"\t"+t.Text(name), false
		for i, line := range lines {
			if directive, _, comment := split(line); directive == name {
				lines[i], found = strings.TrimSpace(set+" "+comment), true
			}
		}
		if !found {
			lines = append(lines, set)
		}
	}
	return lines
}

// SameDirectives reports whether two texts of ha.cf differ at most in comments and spacing.
func SameDirectives(a, b string) bool { return slices.Equal(directives(a), directives(b)) }
