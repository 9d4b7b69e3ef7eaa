package daemon

import (
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
)

// servedRenewal is the renewal of the addresses that are served without quorum. The node core asks
// for it in place of a quorum, so the kernel removes them when the daemon hangs.
type servedRenewal struct {
	// asked is when the last one was asked for, in nanoseconds of CLOCK_BOOTTIME.
	asked atomic.Int64
	due   atomic.Bool
}

// serves reports whether a resource keeps its address while the daemon works, with or without a lease.
func (a *addresses) serves(resource string) bool {
	plan := a.plan.Load()
	return plan != nil && plan.Resources[cib.BaseID(resource)].Serves && !plan.Keeps(resource)
}

// leastLeft is the rest of a lifetime at which a served address no longer waits for the lease to renew it.
const leastLeft = 2 * time.Second

// serve asks for a renewal, if a third of a lifetime has passed since the last. It returns at once.
func (a *addresses) serve() {
	now := ccm.Boottime()
	a.pause.mu.Lock()
	left := time.Duration(a.pause.firstEnd - now)
	a.pause.mu.Unlock()
	if now < a.state.Stop() && left >= leastLeft {
		return
	}
	if now-a.served.asked.Load() >= int64(addressLifetime(a.timing, 0))*int64(time.Second)/3 {
		a.served.asked.Store(now)
		a.served.due.Store(true)
		a.poke()
	}
}

// setServed renews those of the addresses that are served without quorum. The lock is held.
func (a *addresses) setServed() {
	served := map[netip.Addr]bool{}
	for resource, ip := range a.held {
		if a.serves(resource) {
			served[ip] = true
		}
	}
	seconds := addressLifetime(a.timing, 0)
	byLifetime, endless := a.byLifetime(served, seconds)
	if len(endless) > 0 { // an agent may have added them with a lifetime
		_, err := agents.SetLifetimes(endless, 0)
		a.complain(err)
	}
	now, timed := ccm.Boottime(), byLifetime[seconds]
	found, err := agents.SetLifetimes(timed, seconds)
	if a.complain(err); a.expired(timed, found, now, now+int64(seconds)*int64(time.Second)) && err == nil {
		notice(a.lost)
	}
}
