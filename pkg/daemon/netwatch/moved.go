package netwatch

import (
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/agents"
)

// An interface is also flushed when its network moves to a bridge, a bond, a VLAN or another card.
// An address that is restored there brings a route that can cut the node off from that network.

// ownAddresses returns the addresses that belong to no resource. The lock is held.
func (w *Watch) ownAddresses(all present) (own []agents.SavedAddress) {
	for ip, a := range all {
		if w.held[ip] == nil && !ip.IsLinkLocalUnicast() {
			own = append(own, a)
		}
	}
	return own
}

// networkOf reports whether the node's own addresses in the network of an address are on its interface, and
// whether they are on another. The network of a port, such as that of a bridge, is always on another.
func networkOf(a *agents.SavedAddress, own []agents.SavedAddress) (here, elsewhere bool) {
	if l, err := netlink.LinkByName(a.Interface); err == nil && l.Attrs().MasterIndex != 0 {
		if master, err := netlink.LinkByIndex(l.Attrs().MasterIndex); err == nil && master.Type() != "vrf" {
			return false, true
		}
	}
	for _, o := range own {
		if o.Prefix().Masked() == a.Prefix().Masked() {
			here, elsewhere = here || o.Interface == a.Interface, elsewhere || o.Interface != a.Interface
		}
	}
	return here, elsewhere
}

// moved reports whether the network of an address has left its interface since the address was first seen.
func (h *held) moved(own []agents.SavedAddress) bool {
	here, elsewhere := networkOf(h.saved, own)
	return !h.apart && !here && elsewhere
}

// abandon leaves an address deleted, or deletes it again, until its resource is stopped.
func (w *Watch) abandon(ip netip.Addr, h *held) {
	if err := agents.RemoveAddress(ip); err != nil {
		w.cfg.Log.Error(fmt.Sprintf("%s was restored on %s, which its network has left, and cannot be removed: %v", ip, h.saved.Interface, err))
		return
	}
	w.cfg.Log.Warn(fmt.Sprintf("address %s of %s stays deleted, because its network has left %s; that counts as a loss of carrier. Correct its parameter nic if it has one", ip, h.resource, h.saved.Interface))
	h.left, h.saved = h.saved.Interface, nil
}

// abandoned returns the former interfaces of the abandoned addresses, by resource.
func (w *Watch) abandoned() map[string]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	left := map[string]string{}
	for _, h := range w.held {
		if h.left != "" {
			left[h.resource] = h.left
		}
	}
	return left
}
