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
	{"advert_int", Unneeded, "address_deadtime and deadtime in ha.cf set the failover time"},
	{"alpha warmup init_fail", Unneeded, "the first check is made at once, and decides"},
	{"autoreload callback", Unneeded, "changes of the CIB reach every director at once"},
	{"fork supervised", Unneeded, "the cluster runs the daemon, and checks run concurrently"},
	{"nat_mask", Unneeded, "it has no effect in IPVS"},
	{"enable_sni", Unneeded, "the virtual host is always sent as server name"},
	{"vrrp_script vrrp_track_process vrrp_track_file track_file virtual_server_group", Unneeded, "nothing that is imported uses it"},
	{"smtp_connect_timeout smtp_helo_name", Unneeded, "an attempt to send mail takes at most 15 s, and names the node"},
	{"*garp_lower_prio_* *higher_prio_send_advert *lower_prio_no_advert notify_master_rx_lower_pri", Unneeded, "it concerns two masters; when two nodes had an address, the one that keeps it announces it again"},
	{"accept debug max_auto_priority vrrp_priority vrrp_rt_priority vrrp_no_swap checker_priority checker_no_swap log_unknown_vrids dynamic_interfaces", Unneeded, "it concerns keepalived's own process and protocol"},
	{"smtp* emailalert* no_email_faults no_checker_emails", Dropped, "quorate alert add sends mail about all events and changes of health"},
	{"notify_up quorum_up fallbackcommand *notify_fifo* notify_priority_changes", Dropped, "quorate alert add --program runs a program on events and changes of health; the metrics have each real server"},
	{"garp_* vrrp_garp_* vrrp_gna_*", Dropped, "each address is announced by itself, on its own interface"},
	{"use_vmac vmac_* use_ipvlan", Dropped, "addresses use the interface's own MAC address"},
	{"static_*", Dropped, "move it to the node's network configuration"},
	{"quorum hysteresis", Dropped, "a service is up while one real server is"},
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
