package director

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

func TestServerThatCompletesNoConnection(t *testing.T) {
	// A word is CLIENT:PORT>SERVER=STATE, with the last bytes of the addresses.
	const hang, other = " 7:1>1=SYN_RECV 7:2>1=SYN_SENT 7:3>1=SYN_RECV", " 7:9>2=TIME_WAIT"
	const probes = " 2:1>1=SYN_RECV 2:2>1=SYN_RECV 2:3>1=SYN_RECV 2:9>2=TIME_WAIT"
	const old = " 7:8>1=ESTABLISHED"
	for name, c := range map[string]struct {
		lists []string
		want  bool
	}{
		"it has lost its route":            {[]string{old + other, old + other + hang, old + other + hang}, true},
		"a port scan of an idle service":   {[]string{hang, hang}, false},
		"a node is a client too":           {[]string{probes, probes}, false},
		"it stays so":                      {[]string{other + hang, other + hang, other + hang}, true},
		"handshakes under way":             {[]string{other, other + hang}, false},
		"it completes others":              {[]string{other + hang, other + hang + " 8:1>1=ESTABLISHED"}, false},
		"forged clients":                   {[]string{" 8:9>2=TIME_WAIT" + hang, " 8:9>2=TIME_WAIT" + hang}, false},
		"only probes from its own network": {[]string{other + hang, other + hang + " 8:1>1=CLOSE"}, true},
		"it answers that client again":     {[]string{other + hang, other + hang, other + hang + " 7:4>1=CLOSE", other + hang + " 7:4>1=CLOSE"}, false},
		"nothing hangs any more":           {[]string{other + hang, other + hang, other}, false},
	} {
		var s stalls
		for _, text := range c.lists {
			var list []ipvs.Connection
			for word := range strings.FieldsSeq(text) {
				client, rest, _ := strings.Cut(word, ">")
				server, state, _ := strings.Cut(rest, "=")
				list = append(list, ipvs.Connection{Protocol: "TCP", State: state, Virtual: netip.MustParseAddrPort("192.0.2.10:80"),
					Client: netip.MustParseAddrPort("192.0.2." + client), Destination: netip.MustParseAddrPort("10.0.0." + server + ":80")})
			}
			s = s.next(nil, list, []netip.Addr{netip.MustParseAddr("192.0.2.2")})
		}
		r := lvs.ServiceReport{Address: "192.0.2.10:80", Protocol: "tcp", Holder: true, Servers: []lvs.ServerReport{{Address: "10.0.0.1:80", Weight: 1}, {Address: "10.0.0.2:80", Weight: 1}}}
		if s.mark(&r); r.Servers[0].Stalled != c.want || r.Servers[1].Stalled {
			t.Errorf("%s: %+v", name, r.Servers)
		}
	}
}

func TestServiceThatHasNeverAnswered(t *testing.T) {
	probes, clients := ipvs.Stats{Conns: 85, InPackets: 85, InBytes: 85 * 44}, ipvs.Stats{Conns: 85, InPackets: 85, InBytes: 80*44 + 5*60}
	answered := clients
	answered.OutPackets = 1
	for name, c := range map[string]struct {
		counts       []ipvs.Stats
		direct, want bool
	}{
		"clients have tried":                 {counts: []ipvs.Stats{clients, clients}, want: true},
		"only other nodes have":              {counts: []ipvs.Stats{probes, probes}},
		"the first answers may be under way": {counts: []ipvs.Stats{probes, clients}},
		"it is repaired":                     {counts: []ipvs.Stats{clients, clients, answered}},
		"answers bypass the director":        {counts: []ipvs.Stats{clients, clients}, direct: true},
	} {
		service := ipvs.Service{Protocol: ipvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.10:80"), Destinations: []ipvs.Destination{{Forward: ipvs.Masq}}}
		if c.direct {
			service.Destinations[0].Forward = ipvs.Route
		}
		var s stalls
		for _, service.Stats = range c.counts {
			s = s.next(ipvs.Table{service}, nil, nil)
		}
		r := lvs.ServiceReport{Address: "192.0.2.10:80", Protocol: "tcp", Holder: true, Servers: []lvs.ServerReport{{Address: "10.0.0.1:80", Weight: 1}}}
		if s.mark(&r); r.Servers[0].Stalled != c.want {
			t.Errorf("%s: %+v", name, r.Servers)
		}
	}
}
