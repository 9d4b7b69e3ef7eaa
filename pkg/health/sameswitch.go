package health

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/finding"
)

// oneMachineAgents begin the names of fence agents whose device controls a single machine.
var oneMachineAgents = []string{"fence_ipmi", "fence_ilo", "fence_idrac", "fence_imm", "fence_amt", "fence_redfish", "fence_dummy"}

// outlet is what a fence device switches.
type outlet struct{ agent, address, port, plug string }

// outletOf returns what a device switches for a node, if its parameters alone decide that.
func outletOf(d *devices.Device, use devices.Use, node string) (outlet, bool) {
	p := d.Params
	o := outlet{agent: d.Agent, address: cmp.Or(p["ip"], p["ipaddr"], p["status_file"]), port: p["ipport"]}
	if slices.ContainsFunc(oneMachineAgents, func(prefix string) bool { return strings.HasPrefix(d.Agent, prefix) }) {
		o.plug = p["systems_uri"] + p["target"] // one controller may serve several blades
		return o, o.address != ""
	}
	if o.plug = use.Port; use.Port == node {
		if !strings.EqualFold(p["pcmk_host_list"], node) {
			return o, false
		}
		o.plug = cmp.Or(p["plug"], p["port"])
	}
	return o, o.address != "" && o.plug != ""
}

// sameOutlets reports devices that switch the same thing for two nodes. Both pass their tests,
// and one of them would report as fenced a node that still runs.
func (a *assessment) sameOutlets(conf *devices.Config) {
	type user struct{ device, node string }
	first := map[outlet]user{}
	for _, n := range clusterNodes(a.res) {
		for _, step := range conf.Plan(n.Name()).Steps {
			for _, use := range step.Uses {
				o, known := outletOf(conf.Device(use.Device), use, n.Name())
				switch other, taken := first[o]; {
				case !known:
				case !taken:
					first[o] = user{use.Device, n.Name()}
				case other.node != n.Name() && (other.device != use.Device || use.Port != n.Name() && o.plug == use.Port):
					a.Findings.Add(finding.SameOutlet, use.Device, n.Name(), other.device, other.node)
				}
			}
		}
	}
}
