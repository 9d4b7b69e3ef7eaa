package daemon

import (
	"math"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// renewalPause leaves gaps between renewals of lifetimes. Each renewal is a netlink event, and
// ntpd looks for new addresses only after two seconds without one.
//
// A gap lengthens no lifetime, and ends before one would be shorter than the lease. But a
// daemon that dies in it leaves an address that may go with the lease, and not a stop bound
// later. So there are gaps only after an address has come, and now and then for changes
// that others make.
type renewalPause struct {
	mu sync.Mutex
	// until is when the gaps end, and firstEnd the earliest end of a lifetime; both are
	// nanoseconds of CLOCK_BOOTTIME.
	until, firstEnd int64
	// overdue makes up for a renewal that was left out, if no confirmation follows.
	overdue *time.Timer
}

const (
	// longestGap is enough for every ntpd.
	longestGap = 3500 * time.Millisecond
	// pauseEvery is how long a change by others may stay unseen.
	pauseEvery = time.Minute
	// earlySlack covers the kernel's removing an address a little early.
	earlySlack = 50 * time.Millisecond
)

// renewalGap is for how long a fresh lifetime outlasts the leases that follow it.
func renewalGap(t agree.Timing) time.Duration {
	return time.Duration(addressLifetime(t, 0))*time.Second - t.Lease - earlySlack
}

// begin makes room for two gaps, because the start of another address may spoil the first.
func (p *renewalPause) begin(now int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.until = now + int64(2*longestGap)
}

func (p *renewalPause) noteEnds(ends map[netip.Addr]int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.firstEnd = math.MaxInt64
	for _, end := range ends {
		p.firstEnd = min(p.firstEnd, end)
	}
}

// skips reports whether the renewal for a lease that ends at leaseEnd is left out. The lock is held.
func (p *renewalPause) skips(now, renewed, leaseEnd int64) bool {
	if now >= p.until+int64(pauseEvery) {
		p.until = now + int64(longestGap)
	}
	return now < p.until && now-renewed < int64(longestGap) && p.firstEnd-int64(earlySlack) >= leaseEnd
}

// pausing reports whether the renewal for the lease that was just confirmed is left out.
func (a *addresses) pausing() bool {
	if renewalGap(a.timing) < time.Second { // too short for ntpd to notice
		return false
	}
	p := &a.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.overdue != nil {
		p.overdue.Stop()
	}
	now, leaseEnd := ccm.Boottime(), a.state.Stop()
	if !p.skips(now, a.renewed.Load(), leaseEnd) {
		return false
	}
	p.overdue = time.AfterFunc(time.Duration(leaseEnd-now)-a.timing.Lease+overdueAge(a.timing), a.poke)
	return true
}

// overdueAge is the age of a lease's base at which the next confirmation is overdue. It is
// just below a whole second, so that a lifetime from then on loses little by rounding.
func overdueAge(t agree.Timing) time.Duration {
	return (t.Beat + t.EchoAge).Truncate(time.Second) + 2*time.Second - 100*time.Millisecond
}

// makeRoomForNtpd gives quick addresses the long lifetime during the gaps that follow a new address, if ntpd
// runs here. The short one allows no gap.
func (a *addresses) makeRoomForNtpd() {
	if a.anyQuick.Load() && a.arrived.Swap(false) && slices.ContainsFunc(procfs.PIDs(), func(pid int) bool { return procfs.Name(pid) == "ntpd" }) {
		a.ntpdUntil.Store(ccm.Boottime() + int64(2*longestGap))
	}
}
