package health

import (
	"strconv"

	"github.com/quorate/quorate/pkg/finding"
)

// oldPrograms reports processes that an upgrade has not reached.
func (a *assessment) oldPrograms() {
	for _, st := range a.statuses() {
		if st.Observed == nil {
			continue
		}
		for _, p := range st.Observed.OldPrograms {
			if p.PID == st.PID {
				a.Findings.Add(finding.OldDaemon, st.Node)
			} else {
				a.Findings.Add(finding.OldProcess, st.Node, p.Name, strconv.Itoa(p.PID))
			}
		}
	}
}
