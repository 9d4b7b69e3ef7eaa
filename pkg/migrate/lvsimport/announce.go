package lvsimport

import (
	"strconv"
)

// keepalived announces an address five times, and five times again after five seconds.
const (
	defaultGarpRepeat = 5
	defaultGarpDelay  = 5
)

// announcements returns the parameters of IPaddr2 for the announcement settings of an instance.
func (k *keepalived) announcements(instance *statement, v6 bool) (params []string) {
	setting := func(keyword string, def, least, most int) int {
		return instance.one(keyword).number(k.global("vrrp_"+keyword).number(def, least, most), least, most)
	}
	count, delay := defaultGarpRepeat, defaultGarpDelay
	if k.global("vrrp_min_garp").on() {
		count, delay = 1, 0
	}
	if count = setting("garp_master_repeat", count, 1, 1000); count != defaultGarpRepeat {
		params = append(params, "arp_count", strconv.Itoa(count))
	}
	if delay = setting("garp_master_delay", delay, 0, 86400); delay > 0 {
		params = append(params, "arp_repeat_delay", strconv.Itoa(delay)+"s")
	}
	if pause := map[bool]int64{false: k.global("vrrp_garp_interval").pause().Milliseconds(), true: k.global("vrrp_gna_interval").pause().Milliseconds()}[v6]; pause > 0 {
		params = append(params, "arp_interval", strconv.FormatInt(min(pause, 60_000), 10))
	}
	if every, times := setting("garp_master_refresh", 0, 0, 86400), setting("garp_master_refresh_repeat", 1, 1, 1000); every > 0 {
		params = append(params, "arp_refresh_interval", strconv.Itoa(every)+"s", "arp_count_refresh", strconv.Itoa(times))
	}
	return params
}
