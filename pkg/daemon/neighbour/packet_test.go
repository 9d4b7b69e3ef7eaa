package neighbour

import (
	"net"
	"net/netip"
	"testing"

	"golang.org/x/net/bpf"

	"github.com/quorate/quorate/pkg/node/claim"
	"github.com/quorate/quorate/pkg/sys/arp"
)

var (
	hardware = net.HardwareAddr{2, 0, 0, 0, 0, 1}
	four     = netip.MustParseAddr("192.0.2.10")
	six      = netip.MustParseAddr("2001:db8::10")
)

func TestOnlyANoticeIsAClaim(t *testing.T) {
	raw, err := arpFilter([]netip.Addr{four})
	program, _ := bpf.Disassemble(raw)
	filter, bad := bpf.NewVM(program)
	if err != nil || bad != nil {
		t.Fatal(err, bad)
	}
	for _, mark := range [][]byte{nil, tag(300)} {
		request, err := arpProbe(hardware, four, mark).Marshal()
		if err != nil {
			t.Fatal(err)
		}
		want := claim.Claim{Kind: claim.Notice, Rank: 300}
		if h, ok := parseARP(request); ok != (mark != nil) || ok && (h.Claim != want || h.ip != four) {
			t.Errorf("ARP with %x: %+v, %v", mark, h, ok)
		}
		if n, _ := filter.Run(request); (n > 0) != (mark != nil) {
			t.Errorf("the filter passes %d bytes of ARP with %x", n, mark)
		}
		if h, ok := parseDiscovery(solicit(hardware, six, mark)); ok != (mark != nil) || ok && (h.Claim != want || h.ip != six || h.from.String() != hardware.String()) {
			t.Errorf("solicitation with %x: %+v, %v", mark, h, ok)
		}
	}
}

func FuzzParse(f *testing.F) {
	request, _ := arpProbe(hardware, four, tag(1)).Marshal()
	f.Add(request)
	f.Add(solicit(hardware, six, tag(1)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if h, ok := parseARP(b); ok && !h.ip.Is4() {
			t.Errorf("ARP about %v", h.ip)
		}
		if h, ok := parseDiscovery(b); ok && !h.ip.Is6() {
			t.Errorf("neighbour discovery about %v", h.ip)
		}
	})
}

func parseARP(b []byte) (heard, bool) {
	m, valid := arp.Parse(b)
	h, ok := claimOf(m)
	return h, valid && ok
}
