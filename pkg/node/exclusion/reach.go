package exclusion

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// guestAgents are the OCF agents that have a runtime or a hypervisor start their service.
var guestAgents = []string{"docker", "docker-compose", "lxc", "ManageVE", "podman", "rkt", "VirtualDomain", "vmware", "Xen"}

// OutOfReach reports whether an agent runs a container or a virtual machine. Its processes
// are not the agent's, so force does not kill them and only its stop avoids a reset.
// Every provider counts, because sites keep patched copies of these agents under their own.
func OutOfReach(class, provider, typ string) bool {
	return class == "ocf" && slices.Contains(guestAgents, typ)
}

// KeepProcesses returns the meta attribute keep-processes of a primitive.
func KeepProcesses(p pengine.Resource) lrmcore.Choice {
	switch keep, err := cib.ParseBool(p.Meta()["keep-processes"]); {
	case err != nil:
		return lrmcore.ByDefault
	case keep:
		return lrmcore.Yes
	}
	return lrmcore.No
}

// ReleaseFor returns the shortest release-timeout, in whole seconds, that lets a stop take
// that long before force is used. It is at most the longest that can be configured.
func ReleaseFor(stop time.Duration) time.Duration {
	d := min(max(stop, 0), maxRelease).Truncate(time.Second)
	for d < maxRelease && d-min(max(d/5, min(d/3, time.Second)), maxReserve) < stop {
		d += time.Second
	}
	return d
}

// endsByKill reports whether a resource is known to write nothing more once force has killed its processes.
func endsByKill(op *lrmcore.Op) bool {
	return !op.NeverRan && !op.Unreachable && !OutOfReach(op.Class, op.Provider, op.Type) && op.Type != "Filesystem" && op.Device == "" && len(op.Devices) == 0
}
