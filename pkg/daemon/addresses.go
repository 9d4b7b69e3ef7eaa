package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// addresses keeps the lifetimes that the kernel gives the floating addresses of
// this node: they are renewed while a quorum confirms the lease, so that the
// kernel itself takes them away when both daemon and guard are gone. The kernel
// counts in whole seconds.
//
// The local resource manager tells what is active from its goroutines, hence the
// lock. No renewal may meet a stop: the kernel would add the address again.
type addresses struct {
	state  *guard.State
	timing agree.Timing
	log    *slog.Logger

	wake    chan struct{}
	renewed atomic.Int64 // when, nanoseconds of CLOCK_BOOTTIME
	any     atomic.Bool
	// anyQuick tells that an address has the short lifetime, which each confirmation has to renew.
	anyQuick atomic.Bool
	// arrived tells that an address has come since the last renewal. Until ntpdUntil, none has the short lifetime.
	arrived   atomic.Bool
	ntpdUntil atomic.Int64
	plan      atomic.Pointer[exclusion.Plan]
	// lost holds a token when lifetimes ended although the lease goes on.
	lost  chan struct{}
	pause renewalPause

	served servedRenewal

	mu   sync.Mutex
	held map[string]netip.Addr // by resource
	said string
	// starting are the starts under way, by resource.
	starting map[string]*lrmcore.Op
	// ends is when the lifetime ends that an address was given last.
	ends map[netip.Addr]int64
	// gone are the resources whose lifetimes have ended, which were all there at goneAfter.
	gone      []string
	goneAfter int64
	// beside are the members of the last view with quorum.
	beside map[string]bool
}

// kernelSlack is how much later than asked for the kernel takes an address away:
// it looks at whole seconds if one is at most a quarter away.
const kernelSlack = 270 * time.Millisecond

func newAddresses(state *guard.State, timing agree.Timing, log *slog.Logger) *addresses {
	return &addresses{state: state, timing: timing, log: log, wake: make(chan struct{}, 1), lost: make(chan struct{}, 1), held: map[string]netip.Addr{}, starting: map[string]*lrmcore.Op{}, ends: map[netip.Addr]int64{}}
}

// follow takes the plan that is in force.
func (a *addresses) follow(plan *exclusion.Plan) {
	a.plan.Store(plan)
	a.poke()
}

// stays reports whether a resource keeps its address without a lease.
func (a *addresses) stays(resource string) bool {
	plan := a.plan.Load()
	return plan != nil && plan.Keeps(resource)
}

// managed reports whether the cluster may act on a resource.
func (a *addresses) managed(resource string) bool {
	plan := a.plan.Load()
	return plan != nil && !plan.Maintenance && !plan.Resources[cib.BaseID(resource)].Unmanaged
}

// takeExpired returns the resources whose lifetimes have ended, and when they were last
// known to be there.
func (a *addresses) takeExpired() (resources []string, renewed int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	resources, a.gone = a.gone, nil
	return resources, a.goneAfter
}

// timerSlack is how late a kernel timer of that length may fire: its steps grow with the
// distance, by up to an eighth.
func timerSlack(d time.Duration) time.Duration {
	if d < 13*time.Second {
		return min(d/8, 600*time.Millisecond)
	}
	return d / 7
}

// addressLifetime is for how many seconds the kernel keeps an address that is
// renewed when the base of the lease has the given age: until others may take
// over, less what clocks and the kernel may be late, but a second at least.
func addressLifetime(t agree.Timing, age time.Duration) int {
	life := (t.Takeover - t.Margin - kernelSlack - age).Truncate(time.Second)
	for life > time.Second && age+life+timerSlack(life)+kernelSlack+t.Drift() > t.Takeover {
		life -= time.Second
	}
	return max(1, int(life/time.Second))
}

// lifetime is [lrm.Config.Lifetime].
func (a *addresses) lifetime() (seconds int, may bool) {
	now, stop := ccm.Boottime(), a.state.Stop()
	if now >= stop {
		return 0, false
	}
	return addressLifetime(a.timing, time.Duration(now-stop)+a.timing.Lease), true
}

// confirmed is told that a quorum has confirmed the lease anew. It returns at
// once.
func (a *addresses) confirmed() {
	if a.anyQuick.Load() {
		a.poke()
		return
	}
	// What is left of a lifetime reaches the deadline of an address, where whole seconds allow it.
	rest := time.Duration(addressLifetime(a.timing, 0))*time.Second - a.timing.Lease - a.timing.StopBound
	if a.timing.Quick.Takeover > 0 { // lifetimes follow deadtime, and need not be renewed with each of the faster heartbeats
		rest = max(rest, min(a.timing.Keepalive, a.timing.Deadtime/5)-a.timing.Beat/2)
	}
	if a.any.Load() && ccm.Boottime()-a.renewed.Load() >= int64(rest) && !a.pausing() {
		a.poke()
	}
}

// poke asks for a renewal.
func (a *addresses) poke() { notice(a.wake) }

// run renews until ctx ends.
func (a *addresses) run(ctx context.Context) {
	for {
		select {
		case <-a.wake:
			a.renew()
		case <-ctx.Done():
			return
		}
	}
}

// renew sets all lifetimes.
func (a *addresses) renew() {
	a.makeRoomForNtpd()
	a.mu.Lock()
	defer a.mu.Unlock()
	leased, kept := map[netip.Addr]bool{}, map[netip.Addr]bool{}
	for rsc, ip := range a.held {
		if a.stays(rsc) {
			kept[ip] = true
			delete(a.ends, ip)
		} else {
			leased[ip] = true
		}
	}
	if len(kept) > 0 {
		_, err := agents.SetLifetimes(kept, 0)
		a.complain(err)
	}
	a.anyQuick.Store(false)
	a.set(leased)
	if a.served.due.Swap(false) {
		a.setServed()
	}
}

// set renews those addresses, if this node may hold them. The lock is held.
func (a *addresses) set(leased map[netip.Addr]bool) {
	seconds, may := a.lifetime()
	if !may || len(leased) == 0 {
		return
	}
	now := ccm.Boottime()
	if last := a.renewed.Swap(now); len(a.gone) == 0 {
		a.goneAfter = last
	}
	timed, endless := a.byLifetime(leased, seconds)
	var err error
	for seconds, ips := range timed {
		found, e := agents.SetLifetimes(ips, seconds)
		if a.expired(ips, found, now, now+int64(seconds)*int64(time.Second)) && e == nil {
			notice(a.lost)
		}
		err = errors.Join(err, e)
	}
	a.pause.noteEnds(a.ends)
	if len(endless) > 0 {
		_, e := agents.SetLifetimes(endless, 0)
		err = errors.Join(err, e)
	}
	a.complain(err)
	// This process may have been stopped in between, and an address that was
	// gone may be back by this.
	if ccm.Boottime() >= a.state.Stop()+int64(a.timing.StopBound) {
		a.log.Warn("the deadline passed while the lifetimes of addresses were renewed: they are taken away")
		for ip := range leased {
			a.complain(agents.RemoveAddress(ip))
		}
	} else if a.state.QuickOver() {
		for resource, ip := range a.held {
			if leased[ip] && a.isQuick(resource) {
				a.complain(agents.RemoveAddress(ip))
			}
		}
	}
}

// isQuick reports whether an address has to be gone by the takeover time of quick addresses.
func (a *addresses) isQuick(resource string) bool {
	plan := a.plan.Load()
	return plan != nil && plan.Terms.IsQuick(resource) && !a.serves(resource)
}

// quickLifetime is [addresses.lifetime] by the takeover time of quick addresses.
func (a *addresses) quickLifetime(takeover time.Duration) int {
	p := agree.PeriodsOf(takeover)
	t := agree.Timing{Lease: p.Lease, StopBound: p.StopBound, Takeover: takeover, Margin: takeover - p.Lease - p.StopBound}
	return addressLifetime(t, time.Duration(ccm.Boottime()-a.state.Stop())+a.timing.Lease)
}

// byLifetime sorts addresses by their next lifetime in seconds, and tells those for which it is turned off. The lock is held.
func (a *addresses) byLifetime(leased map[netip.Addr]bool, usual int) (timed map[int]map[netip.Addr]bool, endless map[netip.Addr]bool) {
	timed, endless = map[int]map[netip.Addr]bool{usual: {}}, map[netip.Addr]bool{}
	plan := a.plan.Load()
	for resource, ip := range a.held {
		switch {
		case !leased[ip]:
		case plan != nil && plan.Resources[cib.BaseID(resource)].NoLifetime:
			endless[ip] = true
			delete(a.ends, ip)
		case plan != nil && a.isQuick(resource) && ccm.Boottime() >= a.ntpdUntil.Load():
			seconds := a.quickLifetime(plan.Terms.QuickTakeover)
			if a.anyQuick.Store(true); timed[seconds] == nil {
				timed[seconds] = map[netip.Addr]bool{}
			}
			timed[seconds][ip] = true
		default:
			timed[usual][ip] = true
		}
	}
	maps.DeleteFunc(timed, func(_ int, ips map[netip.Addr]bool) bool { return len(ips) == 0 })
	return timed, endless
}

// expired notes the new ends of the lifetimes of those found, and reports whether one
// that is missing had its end before: this process was late for it, but not for the
// lease. One that somebody else removed is for its monitor to find, and one that a
// stop may have removed before it failed has no lifetime of ours. The lock is held.
func (a *addresses) expired(leased, found map[netip.Addr]bool, now, ends int64) (one bool) {
	for ip := range leased {
		if found[ip] {
			a.ends[ip] = ends
			continue
		}
		if end, ours := a.ends[ip]; ours && now >= end-int64(kernelSlack) {
			one = true
			for resource, held := range a.held {
				if held == ip {
					a.gone = append(a.gone, resource)
				}
			}
		}
		delete(a.ends, ip)
	}
	return one
}

// complain logs an error once in a row.
func (a *addresses) complain(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != "" && text != a.said {
		a.log.Error(text + ": the kernel may keep the address when daemon and guard are gone, or take it away early")
	}
	a.said = text
}

// before is [lrm.Config.Before]: from here on the address is the agent's.
func (a *addresses) before(op lrmcore.Op) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.starting, op.Resource)
	if ip, ok := a.held[op.Resource]; ok {
		delete(a.held, op.Resource)
		delete(a.ends, ip)
		a.any.Store(len(a.held) > 0)
	}
}

// after is [lrm.Config.After].
func (a *addresses) after(r lrmcore.Result) {
	if r.Op.Name == "start" {
		a.before(r.Op) // ends watchStart
	}
	ok := r.Status == lrmcore.Done && r.RC == lrmcore.OK
	if ok && r.Op.HandBack && r.Op.Unmanaged { // maintenance has taken its lifetime off, and it gets none again
		a.before(r.Op)
		return
	}
	switch r.Op.Name {
	case "start", "monitor", "promote", "migrate_from":
		if ok {
			a.hold(r.Op)
		}
	case "stop":
		if !ok { // it may still be there
			a.hold(r.Op)
		}
	}
}

// stopAgain is [lrm.Config.Insist]. The lifetime of an address may end while its script is
// about to remove it, which then fails; asked again the script finds the address gone.
func (a *addresses) stopAgain(_ context.Context, r lrmcore.Result, execute func(lrmcore.Op) lrmcore.Result) lrmcore.Result {
	if r.Status != lrmcore.Done || !agents.IsAddress(r.Op.Class, r.Op.Provider, r.Op.Type) {
		return r
	}
	a.log.Info(fmt.Sprintf("the stop of %s has failed (%s); the kernel may have taken the address away meanwhile: it is stopped once more", r.Op.Resource, r.ExitReason))
	return execute(r.Op)
}

// hold takes note that a resource is active here.
func (a *addresses) hold(op lrmcore.Op) {
	if !agents.IsAddress(op.Class, op.Provider, op.Type) {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.held[op.Resource]; known {
		return
	}
	ip, ok := agents.AddressKey(op.Class, op.Provider, op.Type, op.Params)
	if !ok {
		return
	}
	a.held[op.Resource] = ip
	a.any.Store(true)
	a.arrived.Store(true)
	a.pause.begin(ccm.Boottime())
	one := map[netip.Addr]bool{ip: true}
	if _, may := a.lifetime(); a.stays(op.Resource) {
		a.poke()
	} else if may {
		a.set(one)
	} else if a.serves(op.Resource) {
		a.setServed()
	} else if activating(op.Name) {
		// A script has added it although the lease is over: its stop follows.
		_, err := agents.SetLifetimes(one, 1)
		a.complain(err)
	}
}

// activating tells operations that may have added an address.
func activating(name string) bool {
	return name == "start" || name == "promote" || name == "migrate_from"
}

// view is told of each view. A node that joins one with quorum may have had the
// addresses of this one where it was before, and told its neighbours so: they are
// told again who has them.
func (a *addresses) view(v ccm.View) {
	if !v.Quorum {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	joined := ""
	now := map[string]bool{}
	for _, m := range v.Present() {
		now[m.Name] = true
		if a.beside != nil && !a.beside[m.Name] {
			joined = m.Name
		}
	}
	a.beside = now
	if joined == "" || len(a.held) == 0 {
		return
	}
	a.log.Info(fmt.Sprintf("%s has joined: the %d addresses of this node are announced again", joined, len(a.held)))
	for resource, ip := range a.held {
		if a.serves(resource) { // this node may be giving it up; the node core announces what it keeps
			continue
		}
		go func() {
			if err := agents.Announce(ip); err != nil {
				a.log.Warn(fmt.Sprintf("announcing %s again: %v", ip, err))
			}
		}()
	}
}
