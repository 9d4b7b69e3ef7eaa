package health

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/pkg/finding"
)

// nodeSetup is a setup with the node that has reported it.
type nodeSetup struct {
	node string
	finding.Setup
}

// shutPorts warns of ports that the active node's own firewall drops. A port may be closed on purpose,
// so one counts only if a standby lets it in, or if the service's address is of no use without it.
func (a *assessment) shutPorts(active nodeSetup, all []nodeSetup) {
	for _, port := range active.Shut {
		i := slices.IndexFunc(all, func(s nodeSetup) bool {
			return slices.Contains(s.Admitted, port) && !Banned(a.res.Find(s.Resource), s.node)
		})
		why := "so no client reaches it at its address"
		if i >= 0 {
			why = "which that of " + all[i].node + " lets in"
		} else if !active.Unreachable {
			continue
		}
		level := finding.Warning
		if active.Unreachable {
			level = finding.Degraded
		}
		a.Findings.Put(finding.Finding{Level: level, Code: finding.Problem, Cause: finding.PortBlocked, Subject: active.node, Object: active.Resource,
			Text:   fmt.Sprintf("%s runs on %s, whose firewall drops its TCP port %d, %s: %s", active.Resource, active.node, port, why, active.Blocked[port]),
			Remedy: unlessIntended(fmt.Sprintf("allow TCP port %d on %s", port, active.node), active.Resource)})
	}
}
