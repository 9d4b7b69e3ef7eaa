package firewall

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
)

func TestFirewall(t *testing.T) {
	nft := func(policy, rules string) string {
		return "table inet t {\nchain in {\ntype filter hook input priority filter; policy " + policy + ";\n" + rules + "\n}\nchain web {\ntcp dport { 22, 80 } accept\n}\n}\n"
	}
	const usual = "iif \"lo\" accept\nct state established,related accept\nct state invalid drop\nudp dport 694 accept\nip protocol icmp accept\n"
	for text, want := range map[string]Verdict{
		"": Accepts,
		nft("accept", `iifname != "lo" tcp dport 80 counter drop`):                 Drops,
		nft("accept", "tcp dport 1-1024 reject with tcp reset"):                    Drops,
		nft("drop", "ip daddr 10.0.0.1 tcp dport 80 accept"):                       Drops,
		nft("drop", "ip daddr 10.0.0.0/24 tcp dport 80 accept"):                    Unsure,
		nft("accept", "ip daddr 10.0.0.9 tcp dport 80 drop"):                       Drops,
		nft("accept", "ip saddr 192.0.2.1 tcp dport 80 drop"):                      Accepts,
		nft("accept", "tcp dport 80 ct count over 20 drop"):                        Accepts,
		nft("accept", "tcp dport 8080 drop\nudp dport 80 drop\niif \"eth9\" drop"): Accepts,
		nft("drop", usual):                           Drops,
		nft("drop", usual+"jump web"):                Accepts,
		nft("drop", "ip saddr 10.0.0.0/8 accept"):    Unsure,
		nft("drop", "tcp dport @open accept"):        Unsure,
		nft("drop", "iif vmap { \"e\" : jump web }"): Unsure,
		"*filter\n:INPUT ACCEPT [0:0]\n-A INPUT ! -i lo -p tcp -m tcp --dport 80 -j DROP\n":                                    Drops,
		"*filter\n:INPUT DROP [0:0]\n-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n":                          Drops,
		"*filter\n:INPUT DROP [0:0]\n:web - [0:0]\n-A INPUT -j web\n-A web -p tcp -m multiport --dports 22,79:81 -j ACCEPT\n":  Accepts,
		"*filter\n:INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\n-A INPUT -s 192.0.2.1/32 -p tcp -m tcp --dport 80 -j REJECT --x\n": Accepts,
	} {
		f := chains{}
		f.parseNft(text)
		f.parseIptables(text)
		if got, rule := f.judge(connection{port: 80, floating: []netip.Addr{netip.MustParseAddr("10.0.0.9")}}); got != want || (rule != "") != (want == Drops) {
			t.Errorf("%s: got %d (%s), want %d", text, got, rule, want)
		}
	}
}

func TestWhatCannotBeListedIsAnError(t *testing.T) {
	for name, c := range map[string]struct {
		kernel      kernel
		works, says string
	}{
		"no rules and no programs": {kernel{}, "", ""},
		"nft":                      {kernel{native: true}, "nft", ""},
		"no nft":                   {kernel{native: true}, "iptables-save", "nft"},
		"rules of iptables-nft":    {kernel{translated: true}, "iptables-save", ""},
		"no program for them":      {kernel{translated: true}, "", "iptables-save"},
		"legacy rules beside nft":  {kernel{legacy: true}, "nft", "iptables"},
		"legacy rules":             {kernel{legacy: true}, "iptables-legacy-save", ""},
	} {
		f, err := c.kernel.read(func(command string) (string, error) {
			if program, _, _ := strings.Cut(command, " "); program != c.works {
				return "", errors.New(program + " fails")
			}
			return "", nil
		})
		if (err == nil) != (c.says == "") || (err == nil) != (f != nil) || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, %v", name, f, err)
		}
	}
}

func FuzzRules(f *testing.F) {
	f.Add("table ip t {\nchain c {\ntype filter hook input\ntcp dport != 80 jump c\n}\n*filter\n:INPUT DROP\n-A INPUT ! -i lo -j INPUT")
	f.Fuzz(func(t *testing.T, text string) {
		rules := chains{}
		rules.parseNft(text)
		rules.parseIptables(text)
		rules.judge(Packet{Protocol: "tcp", In: "eth0"})
		(&Firewall{chains: rules}).SourceNAT(Packet{})
		if v, rule := rules.judge(connection{port: 80}); v == Drops && rule == "" {
			t.Error("a port is dropped by no rule")
		}
	})
}

func TestClientOutsideTheTrustedNetworks(t *testing.T) {
	for rules, want := range map[string]Verdict{
		"iifname \"eth1\" accept\ntcp dport 443 accept": Drops,
		"ip saddr 10.1.0.0/24 accept":                   Drops,
		"iifname \"eth1\" accept\ntcp dport 80 accept":  Accepts,
		"iifname \"eth0\" tcp dport @web accept":        Unsure,
	} {
		f := &Firewall{chains: chains{}}
		f.chains.parseNft("table inet t {\nchain c {\ntype filter hook input priority 0; policy drop;\n" + rules + "\n}\n}\n")
		if got, _ := f.JudgeUntrusted(80, nil); got != want {
			t.Errorf("%s: got %v, want %v", rules, got, want)
		}
	}
}
