package health

import (
	"fmt"

	"github.com/quorate/quorate/pkg/finding"
)

// oldPrograms reports processes that an upgrade has not reached.
func (a *assessment) oldPrograms() {
	for _, st := range a.statuses() {
		if st.Observed == nil {
			continue
		}
		for _, p := range st.Observed.OldPrograms {
			name, remedy := fmt.Sprintf("%s (pid %d)", p.Name, p.PID), "restart that process on "+st.Node
			if p.PID == st.PID {
				name, remedy = "the daemon", "run quorate restart on "+st.Node
			}
			a.Findings.Add(finding.Warning, "old-program", st.Node, fmt.Sprintf("%s on %s still runs the old program, whose file was replaced or removed", name, st.Node), remedy)
		}
	}
}
