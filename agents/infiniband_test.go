package agents

import (
	"bytes"
	"net/netip"
	"slices"
	"testing"

	"github.com/mdlayher/arp"
	"golang.org/x/sys/unix"
)

// There is no virtual InfiniBand link: the way of sending is tried on Ethernet, and the
// messages are compared with RFC 4391.
func TestInfiniBandAnnouncements(t *testing.T) {
	near, far := pair(t, "qagent-a", "qagent-b")
	seen, ip := listen(t, far), netip.MustParseAddr("192.168.10.51")
	an, err := newDatagramARP(near.Attrs(), unix.ARPHRD_ETHER, ip)
	must(t, err)
	defer an.close()
	must(t, an.send())
	announced(t, seen, ip, 2)

	hw := bytes.Repeat([]byte{7}, 20)
	got, err := arpMessage(unix.ARPHRD_INFINIBAND, arp.OperationReply, hw, hw, ip)
	must(t, err)
	if want := slices.Concat([]byte{0, 32, 8, 0, 20, 4, 0, 2}, hw, ip.AsSlice(), hw, ip.AsSlice()); !bytes.Equal(got, want) {
		t.Errorf("ARP: %x, want %x", got, want)
	}
	if got, want := targetOption(hw), append([]byte{2, 3, 0, 0}, hw...); !bytes.Equal(got, want) {
		t.Errorf("option: %x, want %x", got, want)
	}
}
