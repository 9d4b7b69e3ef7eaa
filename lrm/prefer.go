package lrm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// commonParams are the parameters of IPaddr2 that mean the same to the script and to the
// built-in agent or that only the latter has, and with which all state is in the kernel.
var commonParams = strings.Fields(`ip nic cidr_netmask broadcast iflabel arp_interval arp_count arp_bg
	arp_count_refresh arp_repeat_delay arp_refresh_interval noprefixroute preferred_lft crm_feature_set`)

// preferred reports whether a built-in agent is asked for and can replace the script, or is needed:
// the script Filesystem of Debian 12 finds no device by LABEL= or UUID=. Other agents keep state files of their
// own, and could not take a running resource over.
func preferred(a agents.Agent, op *lrmcore.Op) bool {
	if device := cmp.Or(op.Params["device"], op.Params["1"]); op.Type == "Filesystem" && strings.Contains(device, "=") && agents.DevicePath(device) != device {
		return agents.CheckParams(a, op.Params) == nil
	}
	if op.Params[lrmcore.PreferBuiltin] != "true" || op.Type != "IPaddr2" || op.Params["CRM_meta_clone"] != "" {
		return false
	}
	for name := range op.Params {
		if !strings.HasPrefix(name, "CRM_meta_") && !slices.Contains(commonParams, name) {
			return false
		}
	}
	return agents.CheckParams(a, op.Params) == nil
}
