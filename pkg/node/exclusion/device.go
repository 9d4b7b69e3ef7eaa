package exclusion

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pengine"
)

// deviceName returns the device of a file system, unless it names a server or no device.
func deviceName(p pengine.Resource, here pengine.Node) string {
	if p.Type() != "Filesystem" {
		return ""
	}
	params := p.Params(here)
	name := cmp.Or(params["device"], params["1"])
	if !strings.ContainsAny(name, "/=-") || strings.Contains(name, ":/") || strings.HasPrefix(name, "//") {
		return ""
	}
	return agents.DevicePath(name)
}

// neighbours returns, for each primitive that is not alone on its device, the others.
func neighbours(onDevice map[string][]string) map[string][]string {
	out := map[string][]string{}
	for _, ids := range onDevice {
		for i, id := range ids {
			if len(ids) > 1 {
				out[id] = slices.Concat(ids[:i], ids[i+1:])
			}
		}
	}
	return out
}
