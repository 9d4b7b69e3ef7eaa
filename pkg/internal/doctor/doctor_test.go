package doctor

import (
	"strings"
	"testing"
)

const denyInput = "chain in {\ntype filter hook input priority 0; policy drop;\n"

var firewalls = map[string]bool{
	"udp dport 694 drop":                                                           true,
	"udp dport { 53, 600-700 } counter reject":                                     true,
	"udp dport 6940 drop":                                                          false,
	"tcp dport 694 drop":                                                           false,
	"udp dport 53 counter packets 694 drop":                                        false,
	denyInput + "tcp dport 694 accept":                                             true,
	denyInput + "udp dport 694 accept":                                             false,
	"type filter hook forward priority 0; policy drop;":                            false,
	":INPUT DROP [0:0]\n:FORWARD DROP [0:0]":                                       true,
	":INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]":                                     false,
	"-A INPUT -j REJECT --reject-with icmp-host-prohibited":                        true,
	"-A INPUT -p udp -m multiport --dports 53,690:699 -j ACCEPT\n-A INPUT -j DROP": false,
}

func TestBlockingRule(t *testing.T) {
	for rules, want := range firewalls {
		if got := blockingRule(rules, 694); (got != "") != want {
			t.Errorf("%q: found %q, want a rule: %v", rules, got, want)
		}
	}
}

func TestMounts(t *testing.T) {
	for fstab, want := range map[string]bool{
		"/dev/sdb /srv/my\\040data/ ext4 defaults 0 2\r\n": true,
		"/dev/sdb\t/srv/my\\040data\text4":                 true,
		"/dev/sdb /srv/my\\040data ext4 rw,noauto 0 0":     false,
		"#/dev/sdb /srv/my\\040data ext4 defaults":         false,
		"/dev/sdb /srv ext4 defaults":                      false,
	} {
		if mounts(fstab, "/srv/my data") != want {
			t.Errorf("%q: want %v", fstab, want)
		}
	}
}

func FuzzSystemFiles(f *testing.F) {
	for rules := range firewalls {
		f.Add(rules)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if rule, _, _ := strings.Cut(blockingRule(text, 694), " (and no rule"); !strings.Contains(text, rule) {
			t.Errorf("%q is not one of the rules", rule)
		}
		if mounts(text, "/srv") && !strings.Contains(text, "srv") {
			t.Error("a directory that is not named is mounted")
		}
	})
}
