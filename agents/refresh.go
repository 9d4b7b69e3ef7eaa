package agents

import (
	"context"
	"net/netip"
	"sync"
	"time"
)

// later holds the announcements that this process has yet to begin, by address: the second
// burst after a start, and the refreshes.
var later = struct {
	sync.Mutex
	m map[netip.Addr]schedule
}{m: map[netip.Addr]schedule{}}

type schedule struct {
	spec   ipSpec
	cancel context.CancelFunc
}

// announceLater schedules what follows the announcements of a start.
func announceLater(s ipSpec) {
	cancelLater(s.key())
	if s.repeatDelay == 0 && s.refreshEvery == 0 {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	later.Lock()
	defer later.Unlock()
	later.m[s.key()] = schedule{s, cancel}
	go func() {
		if s.repeatDelay > 0 && sleep(ctx, s.repeatDelay) == nil {
			burst(s.key(), s.arpCount, s.arpInterval)
		}
		for s.refreshEvery > 0 && sleep(ctx, s.refreshEvery) == nil {
			if underWay(s.key()) == nil {
				burst(s.key(), max(s.refresh, 1), s.arpInterval)
			}
		}
	}()
}

// keepRefreshing resumes the refreshes of an address that an earlier daemon started.
func keepRefreshing(s ipSpec) {
	later.Lock()
	now := later.m[s.key()].spec
	later.Unlock()
	if now.refreshEvery != s.refreshEvery || now.refresh != s.refresh {
		s.repeatDelay = 0
		announceLater(s)
	}
}

func cancelLater(ip netip.Addr) {
	later.Lock()
	defer later.Unlock()
	if s, ok := later.m[ip]; ok {
		s.cancel()
		delete(later.m, ip)
	}
}

// burst announces in the background, but only while this node has the address.
func burst(ip netip.Addr, count int, interval time.Duration) {
	if k, err := openHost(); err == nil && !announceAgain(k, ip, count, interval) {
		k.close()
	}
}
