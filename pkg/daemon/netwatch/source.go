package netwatch

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
)

// yield puts floating addresses behind the node's own where that has come later, as from DHCP.
// The node's connections would otherwise leave from a floating address, and end when it moves.
// It returns the addresses as they are then. The lock is held.
func (w *Watch) yield(all present) (present, error) {
	floating := map[netip.Addr]bool{}
	for _, a := range w.resources.watched { // some are not held yet, as during their start
		floating[a.ip] = true
	}
	// The next floating address of the subnet may take the place of the one that has yielded.
	for range len(w.held) {
		own := slices.DeleteFunc(w.ownAddresses(all), func(a agents.SavedAddress) bool { return floating[a.Prefix().Addr()] })
		ip, h := w.displacing(all, own)
		if h == nil {
			break
		}
		err := all[ip].Yield(w.lifetime())
		if h.restored = time.Now(); err != nil {
			if time.Since(h.logged) >= logEvery {
				h.logged = time.Now()
				w.cfg.Log.Warn(fmt.Sprintf("address %s of %s is the source of this node's connections, and cannot be added anew: %v", ip, h.resource, err))
			}
			break
		}
		w.cfg.Log.Info(fmt.Sprintf("address %s of %s was added anew, so that this node's connections leave from its own address", ip, h.resource))
		if all, err = agents.SaveAddresses(); err != nil {
			return all, err
		}
	}
	return all, nil
}

// displacing returns an address that is chosen as a source in place of the node's own, and may be touched.
func (w *Watch) displacing(all present, own []agents.SavedAddress) (netip.Addr, *held) {
	for ip, h := range w.held {
		if a, ok := all[ip]; ok && h.saved != nil && slices.ContainsFunc(own, a.Displaces) && w.cfg.Managed(h.resource) {
			return ip, h
		}
	}
	return netip.Addr{}, nil
}
