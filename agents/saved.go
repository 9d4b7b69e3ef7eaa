package agents

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// SavedAddress records how an address was configured, by whichever agent, so that
// it can be restored after another program deleted it.
type SavedAddress struct {
	// Interface is the name of the interface that had the address.
	Interface string

	addr     kernelAddr
	key      netip.Addr
	releases int
	// rank is its place in the kernel's list.
	rank int
}

// ErrReleased indicates a saved address that this process has since stopped or
// released, or has no right to hold.
var ErrReleased = errors.New("the cluster has released the address")

// releases counts the stops and forced releases of each address in this process.
// addressMutex guards it.
var releases = map[netip.Addr]int{}

// releasesOf also counts the releases that named no zone, and so concerned all.
func releasesOf(key netip.Addr) int { return releases[key] + releases[key.WithZone("")] }

// SaveAddresses returns the addresses of this machine, except those on the loopback device,
// under each [AddressKey] that may mean them.
func SaveAddresses() (map[netip.Addr]SavedAddress, error) {
	links, err := netlink.LinkList()
	if err != nil {
		return nil, err
	}
	names := map[int][]string{}
	for _, l := range links {
		if at := l.Attrs(); at.Flags&net.FlagLoopback == 0 {
			names[at.Index] = append([]string{at.Name}, at.AltNames...)
		}
	}
	addressMutex.Lock()
	defer addressMutex.Unlock()
	saved, rank := map[netip.Addr]SavedAddress{}, 0
	return saved, scanAddrs(netlink.FAMILY_ALL, func(a kernelAddr) {
		rank++
		for _, name := range names[a.index] {
			for _, key := range []netip.Addr{a.ip, ipSpec{ip: a.ip, nic: name}.key()} {
				saved[key] = SavedAddress{Interface: names[a.index][0], addr: a, key: key, releases: releasesOf(key), rank: rank}
			}
		}
	})
}

// Prefix is the address with its prefix length.
func (s SavedAddress) Prefix() netip.Prefix { return netip.PrefixFrom(s.addr.ip, s.addr.bits) }

// Restore adds the address again as it was. The interface may have been recreated, but
// must be up. For lifetime see [Env].
func (s SavedAddress) Restore(lifetime func() (seconds int, may bool)) error {
	return s.put(lifetime, func(_ *host, a *kernelAddr, seconds int) error { return addAddress(a, seconds) })
}

// Displaces reports whether the kernel chooses this address as a source in place of another.
// For IPv4 it takes the first that fits.
func (s SavedAddress) Displaces(own SavedAddress) bool {
	a, o := &s.addr, &own.addr
	return a.ip.Is4() && a.index == o.index && a.scope == o.scope && s.rank < own.rank && s.Prefix().Overlaps(own.Prefix()) &&
		a.flags&unix.IFA_F_SECONDARY == 0 && (o.flags&unix.IFA_F_SECONDARY == 0 || a.bits == o.bits)
}

// Yield moves an IPv4 address behind the others of its interface. The only way is to remove it
// and add it again, which its connections survive.
func (s SavedAddress) Yield(lifetime func() (seconds int, may bool)) error {
	return s.put(lifetime, func(k *host, a *kernelAddr, seconds int) error {
		if _, ok := promoteSecondaries(s.Interface); !ok {
			return fmt.Errorf("the node's own address would go with it: set net.ipv4.conf.%s.promote_secondaries=1", s.Interface)
		}
		// The kernel removes these together with their source.
		routes, err := k.routesIn(netlink.FAMILY_V4, unix.RT_TABLE_UNSPEC, anyProtocol, func(r netlink.Route) bool {
			return r.Protocol != unix.RTPROT_KERNEL && r.Src.Equal(a.ip.AsSlice())
		})
		if err != nil {
			return err
		}
		if err := k.remove(a); err != nil {
			return err
		}
		err = addAddress(a, seconds)
		for _, r := range slices.Backward(routes) {
			err = errors.Join(err, k.addInFront(r))
		}
		return err
	})
}

// put calls add if the node may still hold the address.
func (s SavedAddress) put(lifetime func() (seconds int, may bool), add func(k *host, a *kernelAddr, seconds int) error) error {
	k, err := openHost()
	if err != nil {
		return err
	}
	defer k.close()
	l, err := k.h.LinkByName(s.Interface)
	if err != nil {
		return fmt.Errorf("interface %s: %w", s.Interface, err)
	}
	if l.Attrs().Flags&net.FlagUp == 0 {
		return fmt.Errorf("interface %s is down", s.Interface)
	}
	a := s.addr
	a.index = l.Attrs().Index
	if a.ip.Is6() {
		a.flags |= unix.IFA_F_NODAD
	}
	addressMutex.Lock()
	defer addressMutex.Unlock()
	seconds, may := lifetime()
	if !may || releasesOf(s.key) != s.releases {
		return ErrReleased
	}
	err = add(k, &a, seconds)
	// This process may have been frozen between the check and the change.
	if _, may := lifetime(); !may {
		return errors.Join(ErrReleased, k.remove(&a))
	}
	if err != nil || a.ip.Is6() {
		return err
	}
	// After a flush this address is back first and becomes the primary one of its subnet.
	// Its next stop must not take the node's own address along.
	if now, _ := k.find(a.ip); len(now) > 0 && a.flags&^now[0].flags&unix.IFA_F_SECONDARY != 0 {
		promoteSecondaries(s.Interface)
	}
	return nil
}

// InterfaceOf returns the interface that the parameters of an address resource name,
// or "" if they leave it to the routing table.
func InterfaceOf(params map[string]string) string {
	s, _ := parseIPSpec(essential(params))
	return s.nic
}
