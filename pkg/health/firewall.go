package health

import (
	"slices"
	"strconv"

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
		a.Findings.Add(finding.PortShut.Mild(!active.Unreachable), active.Resource, active.node, strconv.Itoa(int(port)), why, active.Blocked[port])
	}
}
