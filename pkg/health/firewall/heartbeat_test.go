package firewall

import (
	"cmp"
	"net/netip"
	"strings"
	"testing"
)

func input(policy, rules string) string {
	return "table inet t {\nchain in {\ntype filter hook input priority 0; policy " + policy + ";\n" + rules + "\n}\n}\n"
}

const savedOpen, savedClosed = "*filter\n:INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\n:OUTPUT ACCEPT [0:0]\n", "*filter\n:INPUT DROP [0:0]\n"

// heartbeatRules tell what is blamed: the port, the direction of a peer, all input (only if the link is silent), or nothing.
var heartbeatRules = map[string]string{
	input("accept", "udp dport 694 drop"):                                                                                         "port",
	input("accept", "udp dport { 53, 600-700 } counter reject"):                                                                   "port",
	input("accept", "udp dport 694 numgen random mod 100 < 30 log drop"):                                                          "port",
	"table netdev t {\nchain in {\ntype filter hook ingress device \"eth1\" priority 0; policy accept;\nudp dport 694 drop\n}\n}": "port",
	input("accept", "udp dport 6940 drop"):                                                                                        "",
	input("accept", "tcp dport 694 drop"):                                                                                         "",
	input("accept", "udp dport 53 counter packets 694 drop"):                                                                      "",
	input("accept", `iifname "eth0" udp dport 694 drop`):                                                                          "",
	input("accept", "ip saddr 192.0.2.2 udp dport 694 accept\nudp dport 694 drop"):                                                "",
	input("drop", "tcp dport 694 accept"):                                                                                         "all",
	input("drop", "udp dport 694 accept"):                                                                                         "",
	input("drop", "ct state vmap { established : accept, invalid : drop }"):                                                       "all",
	input("accept", "ct state { established, related } accept\nct status dnat accept\niifname \"lo\" accept\nreject with icmpx admin-prohibited"): "all",
	savedOpen:   "",
	savedClosed: "all",
	savedOpen + "-A INPUT -j REJECT --reject-with icmp-host-prohibited":                            "all",
	savedOpen + "-A INPUT -p udp -m multiport --dports 53,690:699 -j ACCEPT\n-A INPUT -j DROP":     "",
	savedClosed + "-A INPUT -i eth1 -j ACCEPT":                                                     "",
	savedClosed + "-A INPUT -s 192.0.2.0/24 -j ACCEPT":                                             "",
	savedClosed + "-A INPUT -i lo -j ACCEPT":                                                       "all",
	savedClosed + "-A INPUT -i eth1 -p tcp -j ACCEPT":                                              "all",
	input("accept", `iifname "eth1" ip saddr 192.0.2.2 counter packets 1 bytes 4 drop`):            "from",
	savedOpen + "-A OUTPUT -d 192.0.2.0/24 -j REJECT --reject-with icmp-port-unreach":              "to",
	input("accept", "ip saddr 192.0.2.2 accept"):                                                   "",
	input("accept", "ip saddr 192.0.2.20 drop"):                                                    "",
	input("accept", "ip saddr != 192.0.2.2 drop"):                                                  "",
	input("accept", "ip saddr 192.0.2.2 udp dport 53 drop\nip saddr 192.0.2.2 tcp flags syn drop"): "",
}

func blamed(f *Firewall, peer string) string {
	l := Link{"eth1", 694, netip.MustParseAddr(peer)}
	if rule, direction := f.DropsHeartbeats(l, false); rule != "" {
		return cmp.Or(direction, "port")
	}
	if rule, _ := f.DropsHeartbeats(l, true); rule != "" {
		return "all"
	}
	return ""
}

func TestHeartbeats(t *testing.T) {
	for rules, want := range heartbeatRules {
		if got := blamed(parsed(rules), "192.0.2.2"); got != want {
			t.Errorf("%s\nblames %q, want %q", rules, got, want)
		}
	}
}

func TestHeartbeatsOverIPv6(t *testing.T) {
	legacy := &Firewall{chains: chains{}}
	legacy.chains.parseIp6tables(savedOpen + "-A INPUT -s 2001:db8::/64 -j DROP")
	for i, c := range []struct {
		rules     *Firewall
		four, six string
	}{
		{legacy, "", "from"},
		{parsed(savedClosed), "all", ""},
		{parsed(input("accept", "ip6 saddr 2001:db8::2 drop")), "", "from"},
		{parsed(strings.Replace(input("drop", ""), "inet", "ip6", 1)), "", "all"},
	} {
		if four, six := blamed(c.rules, "192.0.2.2"), blamed(c.rules, "2001:db8::2"); four != c.four || six != c.six {
			t.Errorf("%d: blames %q and %q", i, four, six)
		}
	}
}

func FuzzHeartbeats(f *testing.F) {
	for rules := range heartbeatRules {
		f.Add(rules)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if rule, _ := parsed(text).DropsHeartbeats(Link{"eth1", 694, netip.MustParseAddr("192.0.2.2")}, false); !strings.Contains(text, rule) {
			t.Errorf("%q is not one of the rules", rule)
		}
	})
}
