package lvsimport

import (
	"path"
	"strings"
)

// reasons explain keywords of both programs that are not carried over.
var reasons = []struct {
	keywords string
	fate     Fate
	text     string
}{
	{"virtual_router_id router_id version vrrp_version vrrp_skip_check_adv_addr unicast_* mcast_src_ip vrrp_mcast_*", Unneeded, "nodes and links are in ha.cf"},
	{"authentication", Unneeded, "authkeys authenticates the cluster's traffic"},
	{"advert_int", Unneeded, "keepalive and deadtime in ha.cf set the failover time"},
	{"alpha warmup init_fail", Unneeded, "the first check is made at once, and decides"},
	{"autoreload callback", Unneeded, "changes of the CIB reach every director at once"},
	{"fork supervised", Unneeded, "the cluster runs the daemon, and checks run concurrently"},
	{"nat_mask", Unneeded, "it has no effect in IPVS"},
	{"enable_sni", Unneeded, "the virtual host is always sent as server name"},
	{"vrrp_script virtual_server_group", Unneeded, "nothing that is imported uses it"},
	{"notification_email* smtp* emailalert* notify_up notify_down quorum_up quorum_down fallbackcommand", Dropped, "use an alert agent for failovers, and the metrics for real servers"},
	{"notify*", Dropped, "make what the script starts a resource of the group, or use an alert agent"},
	{"garp_* vrrp_garp_* vrrp_gna_*", Dropped, "set arp_count and arp_interval on the address"},
	{"use_vmac vmac_* use_ipvlan", Dropped, "addresses use the interface's own MAC address"},
	{"static_*", Dropped, "move it to the node's network configuration"},
	{"quorum hysteresis", Dropped, "a service is up while one real server is"},
	{"delay_before_retry", Dropped, "a failed check is repeated at the normal interval"},
	{"maintenancedir", Dropped, "use quorate lvs drain, also for the servers that are in this directory now"},
	{"logfile monitorfile", Dropped, "changes of health are logged to /var/log/ldirectord.log"},
	{"execute", Dropped, "import that file too"},
	{"~*", Dropped, "write the repeated lines out"},
}

func explain(keyword string) (Fate, string) {
	for _, r := range reasons {
		for pattern := range strings.FieldsSeq(r.keywords) {
			if ok, _ := path.Match(pattern, keyword); ok {
				return r.fate, r.text
			}
		}
	}
	return Dropped, "there is no equivalent in this place"
}
