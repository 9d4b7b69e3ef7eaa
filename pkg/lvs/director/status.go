package director

import (
	"fmt"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/quorate/quorate/pkg/sys/plain"
)

// monitorLine is the line of a check: [time|pid|server|status|message].
func monitorLine(r *server, now time.Time) string {
	status := "up"
	if r.why != "" {
		status = "down"
	}
	return fmt.Sprintf("[%s|%d|%s|%s|%s]\n", now.Format(time.ANSIC), os.Getpid(), r.Addr, status, plain.Line(r.why))
}

// Status is the state of all servers as text for people.
func (m *Machine) Status() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, s := range m.services {
		name := ""
		if s.Name != "" {
			name = " (" + s.Name + ")"
		}
		fmt.Fprintf(w, "%s %s%s\n", s.name, s.Service.Scheduler, name)
		for _, r := range s.servers {
			word, since := "unknown", ""
			if r.known {
				if word = "down"; r.up {
					word = "up"
				}
				since = "since " + r.since.Local().Format(time.DateTime)
			}
			if r.drained {
				word += ", drained"
			}
			if !r.hasCheck() {
				since = "not checked"
			}
			note := plain.Line(r.why)
			if note == "" && !r.certEnds.IsZero() {
				note = "certificate ends " + r.certEnds.UTC().Format(time.DateOnly)
			}
			fmt.Fprintf(w, "  %s\t%s\t%s\t%s\n", r.Addr, word, since, note)
		}
		if s.fallback && s.Fallback != nil {
			fmt.Fprintf(w, "  %s\tfallback\tserves\t\n", s.Fallback.Addr)
		}
	}
	_ = w.Flush()
	return b.String()
}
