package netwatch

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// An address is restored only if it was seen here during the current, unbroken lease. No
// other node can have taken it over since, and the guard cannot have removed it. Removals
// by this process are excluded by Before and by [agents.ErrReleased].

// held is an address whose resource is active on this node.
type held struct {
	resource string
	// saved is nil while the address must not be restored.
	saved            *agents.SavedAddress
	restored, logged time.Time
	// hardware is the MAC address under which it was last seen.
	hardware string
	// apart tells that its network was on another interface from the beginning.
	apart bool
	// left is the interface on which it was abandoned.
	left string
}

// followHardware announces the address when its interface has another MAC address. Neighbours
// would send to the old one until their caches expire.
func (h *held) followHardware(ip netip.Addr) {
	l, err := netlink.LinkByName(h.saved.Interface)
	if err != nil { // the next scan finds the address gone
		return
	}
	was := h.hardware
	if h.hardware = string(l.Attrs().HardwareAddr); was != "" && was != h.hardware {
		_ = agents.Announce(ip) // the caches expire in the end
	}
}

// logEvery limits the log lines about one address.
const logEvery = 10 * time.Second

// Before is [lrm.Config.Before]: the address now belongs to its agent.
func (w *Watch) Before(op lrmcore.Op) {
	if ip, ok := agents.AddressKey(op.Class, op.Provider, op.Type, op.Params); ok {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.forget(ip)
		w.busy[op.Resource] = ip
	} else {
		w.noteStop(&op, true)
	}
}

// After is [lrm.Config.After].
func (w *Watch) After(r lrmcore.Result) {
	ip, ok := agents.AddressKey(r.Op.Class, r.Op.Provider, r.Op.Type, r.Op.Params)
	if !ok {
		w.noteStop(&r.Op, false)
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	monitor := r.Op.Name == "monitor"
	if !monitor {
		delete(w.busy, r.Op.Resource)
	}
	switch h := w.held[ip]; {
	case h == nil && r.Succeeded() && (monitor || r.Op.Name == "start"):
		for _, busy := range w.busy {
			if busy == ip { // two resources share it, as during a rename
				return
			}
		}
		w.held[ip] = &held{resource: r.Op.Resource}
		w.poke()
	case h == nil:
	case r.Op.Name == "stop":
		delete(w.held, ip)
	case monitor && h.resource == r.Op.Resource && r.Status == lrmcore.Done && r.RC == lrmcore.NotRunning:
		w.forget(ip)
		// The cluster now believes it stopped, and may start it elsewhere.
		if h.restored.After(r.LastRun) {
			if err := agents.RemoveAddress(ip); err != nil {
				w.cfg.Log.Error(fmt.Sprintf("%s was restored while its monitor found it missing, and cannot be removed: %v", ip, err))
			}
		}
	}
}

// forget ends the watch of an address. The lock is held.
func (w *Watch) forget(ip netip.Addr) {
	if h := w.held[ip]; h != nil && h.left != "" { // its stop changes nothing in the kernel, so no event follows
		w.poke()
	}
	delete(w.held, ip)
}

// leased reports whether the lease under which the addresses were saved still holds.
func (w *Watch) leased() bool {
	return w.cfg.Now() < w.cfg.LeaseEnd() && w.cfg.LeaseBegan() == w.leaseBegan
}

// followLease forgets the saved addresses if the lease has lapsed since the last call, and
// reports whether there is a lease now. The lock is held.
func (w *Watch) followLease() bool {
	if w.leased() {
		return true
	}
	for _, h := range w.held {
		h.saved = nil
	}
	w.leaseBegan = w.cfg.LeaseBegan()
	return w.leased()
}

// unsaved reports whether a watched address has yet to be seen under the current lease.
func (w *Watch) unsaved() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.followLease() {
		return false
	}
	for _, h := range w.held {
		if h.saved == nil && w.watches(h) {
			return true
		}
	}
	return false
}

func (w *Watch) watches(h *held) bool {
	id := cib.BaseID(h.resource)
	return w.resources.watched[id] != nil
}

// restore saves the held addresses that are present and restores those that are not.
func (w *Watch) restore() (present, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	leased := w.followLease()
	all, err := agents.SaveAddresses()
	if err != nil || !leased {
		return all, err
	}
	own := w.ownAddresses(all)
	for ip, h := range w.held {
		switch saved, ok := all[ip]; {
		case !w.watches(h):
			h.saved = nil
		case h.saved != nil && (!ok || !h.restored.IsZero() && saved.Interface == h.saved.Interface) && w.cfg.Managed(h.resource) && h.moved(own):
			w.abandon(ip, h)
		case ok:
			if h.saved == nil {
				_, h.apart = networkOf(&saved, own)
			}
			h.saved, h.left = &saved, ""
			h.followHardware(ip)
		case h.saved != nil && w.cfg.Managed(h.resource):
			w.restoreOne(ip, h)
		default:
			h.saved = nil
		}
	}
	return w.yield(all)
}

// lifetime asks at once, because Config.Lifetime may take locks of its own. The lock is held.
func (w *Watch) lifetime() func() (int, bool) {
	seconds, may := w.cfg.Lifetime()
	return func() (int, bool) { return seconds, may && w.leased() }
}

func (w *Watch) restoreOne(ip netip.Addr, h *held) {
	err := h.saved.Restore(w.lifetime())
	if errors.Is(err, agents.ErrReleased) {
		h.saved = nil
		return
	}
	h.restored = time.Now()
	outcome := fmt.Sprintf("cannot be restored: %v", err)
	if err == nil {
		outcome = "has been restored; a network manager may have deleted it"
		_ = agents.Announce(ip) // a recreated interface may have another MAC address
	}
	if time.Since(h.logged) >= logEvery {
		h.logged = time.Now()
		w.cfg.Log.Warn(fmt.Sprintf("address %s of %s disappeared from %s and %s", ip, h.resource, h.saved.Interface, outcome))
	}
}
