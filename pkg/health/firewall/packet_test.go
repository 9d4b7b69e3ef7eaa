package firewall

import (
	"net/netip"
	"testing"
)

func parsed(text string) *Firewall {
	f := &Firewall{chains: chains{}}
	f.chains.parseNft(text)
	f.chains.parseIptables(text)
	return f
}

func TestPackets(t *testing.T) {
	reply := Packet{Forwarded: true, Protocol: "tcp", From: netip.MustParseAddrPort("10.1.0.11:80"), In: "eth1", Out: "eth0"}
	nft := func(policy, rules string) string {
		return "table inet t {\nchain f {\ntype filter hook forward priority filter; policy " + policy + ";\n" + rules + "\n}\n}\n"
	}
	const closed, open = "*filter\n:FORWARD DROP [0:0]\n", "*filter\n:INPUT DROP [0:0]\n:FORWARD ACCEPT [0:0]\n"
	for text, drops := range map[string]bool{
		"": false, open: false, closed: true,
		closed + "-A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n-A FORWARD -i docker0 ! -o docker0 -j ACCEPT": true,
		closed + "-A FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT":                                                          false,
		closed + "-A FORWARD -i eth+ -j ACCEPT":                                  false,
		closed + "-A FORWARD -d 192.0.2.0/24 -j ACCEPT":                          false,
		open + "-A FORWARD -s 10.1.0.0/24 -p tcp -m tcp --sport 80 -j DROP":      true,
		open + "-A FORWARD -s 10.2.0.0/24 -j DROP":                               false,
		open + "-A FORWARD -d 192.0.2.1/32 -j DROP":                              false,
		nft("drop", "udp sport 80 accept"):                                       true,
		nft("drop", "ip saddr @servers accept"):                                  false,
		nft("drop", "ip saddr 10.1.0.10-10.1.0.20 tcp sport { 80, 443 } accept"): false,
		nft("accept", `iifname "eth1" counter reject`):                           true,
		nft("accept", "ct state invalid drop"):                                   false,
	} {
		if rule := parsed(text).Drops(reply); (rule != "") != drops {
			t.Errorf("%s: got %q", text, rule)
		}
	}
	f := parsed("*filter\n:OUTPUT ACCEPT [0:0]\n-A OUTPUT -p tcp -m tcp --dport 5432 -j DROP\n*nat\n:POSTROUTING ACCEPT [0:0]\n-A POSTROUTING -s 10.1.0.0/24 -o eth0 -j MASQUERADE")
	to := func(at string) Packet { return Packet{Protocol: "tcp", To: netip.MustParseAddrPort(at), Out: "eth1"} }
	if f.Drops(to("10.1.0.1:5432")) == "" || f.Drops(to("10.1.0.1:3306")) != "" || f.Drops(reply) != "" {
		t.Error("the output chain is misjudged")
	}
	own := parsed("table ip quorate_lvs {\nchain post {\nip daddr @direct masquerade\n}\n}")
	if f.SourceNAT(reply) == "" || own.SourceNAT(reply) != "" || f.SourceNAT(to("10.1.0.1:80")) != "" {
		t.Error("source NAT is misjudged")
	}
}
