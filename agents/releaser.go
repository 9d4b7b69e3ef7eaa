package agents

import (
	"slices"
	"strings"
)

// LookupReleaser returns who can take a resource of that agent from this node
// by force, whether its agent is built in or a script.
func LookupReleaser(class, provider, typ string) (Releaser, bool) {
	if typ == "Filesystem" && (class == "ocf" && (provider == "heartbeat" || provider == "quorate") || class == "heartbeat") {
		return filesystem{}, true
	}
	a, ok := Lookup(class, provider, typ)
	if !ok {
		return nil, false
	}
	r, ok := a.(Releaser)
	return r, ok
}

// IsAddress reports whether resources of that agent are floating addresses.
func IsAddress(class, provider, typ string) bool {
	a, ok := Lookup(class, provider, typ)
	if !ok {
		return false
	}
	_, ok = a.(*ipaddr)
	return ok
}

// plainParams are the parameters of the address agents that change neither which address is
// meant nor what else belongs to the resource.
var plainParams = strings.Fields(`1 ip ipv6addr nic cidr_netmask netmask broadcast iflabel lvs_support lvs_ipv6_addrlabel
	lvs_ipv6_addrlabel_value arp_interval arp_count arp_count_refresh arp_repeat_delay arp_refresh_interval arp_bg arp_sender arp_mac send_arp_opts background
	ARP_INTERVAL_MS ARP_REPEAT ARP_BACKGROUND ARP_NETMASK flush_routes run_arping nodad noprefixroute preferred_lft
	monitor_retries metric trace_ra trace_file trace_dir crm_feature_set OCF_CHECK_LEVEL`)

// Understood reports whether a resource is a floating address and nothing more, so that it is
// released when the kernel no longer has that address.
func Understood(class, provider, typ string, params map[string]string) bool {
	if !IsAddress(class, provider, typ) || isTrue(params["CRM_meta_globally_unique"]) {
		return false
	}
	for name, value := range params {
		if value != "" && !strings.HasPrefix(name, "CRM_meta_") && !slices.Contains(plainParams, name) && (name != "unique_clone_address" || isTrue(value)) {
			return false
		}
	}
	return true
}

// elsewhere tells the parameters with which Debian's IPaddr2 adds another address than "ip",
// or adds it in another namespace.
func elsewhere(params map[string]string) bool {
	return isTrue(params["unique_clone_address"]) || params["network_namespace"] != ""
}
