package agents

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/quorate/quorate/pkg/sys/arp"
)

// Announcements of an address that is up already, by [Announce].
const (
	againCount    = 5
	againInterval = 200 * time.Millisecond
)

// Announce tells the neighbours once more where an address lives, several times
// in the background: after a part of the cluster has come back that may have told
// them otherwise. An address that this node does not have is not announced.
func Announce(ip netip.Addr) error { return announceTimes(ip, againCount, againInterval) }

// AnnounceOnce is [Announce] with a single packet, which leaves at once.
func AnnounceOnce(ip netip.Addr) error { return announceTimes(ip, 1, 0) }

func announceTimes(ip netip.Addr, count int, interval time.Duration) error {
	k, err := openHost()
	if err != nil {
		return err
	}
	if !announceAgain(k, ip, count, interval) {
		k.close()
	}
	return nil
}

// announceAgain announces in the background; true tells that this owns the
// host's socket now.
func announceAgain(k *host, ip netip.Addr, count int, interval time.Duration) bool {
	list, err := k.find(ip)
	if err != nil {
		return false
	}
	for _, a := range list {
		l, err := k.h.LinkByIndex(a.index)
		if err != nil || l.Attrs().Flags&net.FlagLoopback != 0 {
			continue
		}
		if an, err := newAnnouncer(l, ip); err == nil && an != nil {
			keepAnnouncing(ip, an, 0, count, interval, func() bool { return k.serves(ip) }, k.close)
			return true
		}
	}
	return false
}

// probeWait is how long another owner may take to answer.
const probeWait = time.Second

// otherOwner asks the network who has the address (RFC 5227, section 2.1.1), and
// fails when somebody answers.
func (a *ipaddr) otherOwner(ctx context.Context, k *host, s ipSpec) error {
	if here, elsewhere, err := a.state(k, s); err != nil || len(here)+len(elsewhere) > 0 {
		return err
	}
	l, _, err := k.place(s)
	if err != nil {
		return err
	}
	at := l.Attrs()
	if at.Flags&net.FlagLoopback != 0 || len(at.HardwareAddr) != 6 {
		return nil
	}
	owners, err := arp.Owners(ctx, &net.Interface{Index: at.Index, Name: at.Name, HardwareAddr: at.HardwareAddr}, []netip.Addr{s.ip}, probeWait)
	if owner, ok := owners[s.ip]; ok {
		return fmt.Errorf("%s is in use already: %s answers for it on %s", s.ip, owner, at.Name)
	}
	return err
}
