package agents

import (
	"bytes"
	"net"
	"net/netip"
	"slices"
	"testing"

	"github.com/quorate/quorate/pkg/sys/arp"
)

// There is no virtual InfiniBand link: the way of sending is tried on Ethernet, and the
// messages are compared with RFC 4391.
func TestInfiniBandAnnouncements(t *testing.T) {
	near, far := pair(t, "qagent-a", "qagent-b")
	seen, ip := listen(t, far), netip.MustParseAddr("192.168.10.51")
	hw := bytes.Repeat([]byte{7}, 20)
	c, err := arp.Open(&net.Interface{Index: near.Attrs().Index, HardwareAddr: hw}) // which asks for the link's broadcast address
	must(t, err)
	defer c.Close()
	own := near.Attrs().HardwareAddr
	must(t, c.Broadcast(arp.Message{From: own, FromIP: ip, ToIP: ip}))
	must(t, c.Broadcast(arp.Message{Reply: true, From: own, FromIP: ip, To: own, ToIP: ip}))
	announced(t, seen, ip, 2)

	got, err := arp.Message{Reply: true, From: hw, FromIP: ip, To: hw, ToIP: ip}.Marshal()
	must(t, err)
	if want := slices.Concat([]byte{0, 32, 8, 0, 20, 4, 0, 2}, hw, ip.AsSlice(), hw, ip.AsSlice()); !bytes.Equal(got, want) {
		t.Errorf("ARP: %x, want %x", got, want)
	}
	if got, want := targetOption(hw), append([]byte{2, 3, 0, 0}, hw...); !bytes.Equal(got, want) {
		t.Errorf("option: %x, want %x", got, want)
	}
}
