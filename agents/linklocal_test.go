package agents

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
)

func TestLinkLocalOnTwoInterfaces(t *testing.T) {
	pair(t, "qagent-a", "qagent-b")
	ipCommand(t, "link property add dev qagent-b altname qagent-other")
	dir := t.TempDir()
	a := newResource(t, "IPaddr2", "a", dir, "ip=fe80::1;cidr_netmask=64;nic=qagent-a;arp_count=1000")
	b := newResource(t, "IPaddr2", "b", dir, "ip=fe80::1;cidr_netmask=64;nic=qagent-other;arp_count=1000")
	keyA, _ := AddressKey("ocf", "heartbeat", "IPaddr2", a.params)
	keyB, _ := AddressKey("ocf", "heartbeat", "IPaddr2", b.params)
	a.do(step{"start", 0})
	b.do(step{"monitor", 7}, step{"stop", 0}, step{"start", 0})
	a.do(step{"monitor", 0})
	if underWay(keyA) == nil || underWay(keyB) == nil {
		t.Error("both must be announced")
	}

	found, err := SetLifetimes(map[netip.Addr]bool{keyB: true}, 600)
	must(t, err)
	if got := ipCommand(t, "-o -6 addr show dynamic"); !found[keyB] || strings.Count(got, "fe80::1/") != 1 || !strings.Contains(got, "qagent-b") {
		t.Errorf("a lifetime for %s: found %v in\n%s", keyB, found, got)
	}

	saved, err := SaveAddresses()
	must(t, err)
	must(t, RemoveAddress(keyA))
	a.do(step{"monitor", 7})
	b.do(step{"monitor", 0})
	ipCommand(t, "addr del fe80::1/64 dev qagent-b")
	forever := func() (int, bool) { return 0, true }
	must(t, saved[keyB].Restore(forever))
	if err := saved[keyA].Restore(forever); !errors.Is(err, ErrReleased) {
		t.Errorf("restoring the released one: %v", err)
	}
	a.do(step{"monitor", 7})
	b.do(step{"monitor", 0}, step{"stop", 0}, step{"monitor", 7})
}
