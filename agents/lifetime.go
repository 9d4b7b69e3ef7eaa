package agents

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// AddressOf returns the floating address of a resource with these parameters,
// whether its agent is built in or a script.
func AddressOf(class, provider, typ string, params map[string]string) (netip.Addr, bool) {
	key, ok := AddressKey(class, provider, typ, params)
	return key.WithZone(""), ok
}

// AddressKey is [AddressOf] for telling addresses apart: a link-local IPv6 address is
// another one on each interface, and has that as its zone. [SetLifetimes], [RemoveAddress]
// and [Announce] keep to the zone.
func AddressKey(class, provider, typ string, params map[string]string) (netip.Addr, bool) {
	if !IsAddress(class, provider, typ) || elsewhere(params) {
		return netip.Addr{}, false
	}
	s, err := parseIPSpec(essential(params))
	return s.key(), err == nil
}

// SetLifetimes gives those of the addresses that this machine has, but for its
// loopback device, a number of seconds after which the kernel takes each away by
// itself; 0 stands for ever. It returns those that have it now. Addresses that are not
// there are not added.
//
// The kernel would add one that goes away at this very moment: the caller must
// see to it that none is being stopped.
func SetLifetimes(addrs map[netip.Addr]bool, seconds int) (found map[netip.Addr]bool, err error) {
	found = map[netip.Addr]bool{}
	socket, err := nl.GetNetlinkSocketAt(netns.None(), netns.None(), unix.NETLINK_ROUTE)
	if err != nil {
		return found, err
	}
	defer socket.Close()
	shared := renewal{map[int]*nl.SocketHandle{unix.NETLINK_ROUTE: {Socket: socket}}, map[int]uint32{}}
	const lo = 1 // the loopback device has this index in every network namespace
	for _, fam := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		type place struct {
			ip    netip.Addr
			index int // 0: any interface
		}
		keys := map[place][]netip.Addr{}
		for key, wanted := range addrs {
			if !wanted || family(key) != fam {
				continue
			}
			index, e := zoneIndex(key)
			if err = errors.Join(err, e); e == nil {
				at := place{key.WithZone(""), index}
				keys[at] = append(keys[at], key)
			}
		}
		if len(keys) == 0 {
			continue
		}
		keysOf := func(a kernelAddr) []netip.Addr {
			return slices.Concat(keys[place{a.ip, 0}], keys[place{a.ip, a.index}])
		}
		var list []kernelAddr
		if err := scanAddrs(fam, func(a kernelAddr) {
			if len(keysOf(a)) > 0 && a.index != lo {
				a.shared = shared
				list = append(list, a)
			}
		}); err != nil {
			return found, err
		}
		for i := range list {
			if e := setLifetime(&list[i], seconds); e != nil {
				err = errors.Join(err, fmt.Errorf("lifetime of %s: %w", list[i].ip, e))
				continue
			}
			for _, key := range keysOf(list[i]) {
				found[key] = true
			}
		}
	}
	return found, err
}

// renewal is what the changes of many addresses share, because quick addresses are renewed
// several times a second. With the zero value each change has a socket and a lookup of its own.
type renewal struct {
	sockets map[int]*nl.SocketHandle
	tables  map[int]uint32 // by interface
}

// vrfTable returns the routing table of an interface in a VRF, or 0.
func (r renewal) vrfTable(index int) uint32 {
	table, known := r.tables[index]
	if known {
		return table
	}
	l, err := netlink.LinkByIndex(index)
	if err != nil {
		return 0
	}
	if vrf, ok := l.Attrs().Slave.(*netlink.VrfSlave); ok {
		table = vrf.Table
	}
	if r.tables != nil {
		r.tables[index] = table
	}
	return table
}

// keptFlags are the flags of an address that a change must repeat.
const keptFlags = unix.IFA_F_NODAD | unix.IFA_F_NOPREFIXROUTE | unix.IFA_F_HOMEADDRESS | unix.IFA_F_MANAGETEMPADDR

// setLifetime changes one address of the kernel.
func setLifetime(a *kernelAddr, seconds int) error {
	if seconds == 0 && a.valid == forever {
		return nil
	}
	if a.ip.Is6() { // one that a script has added still shares the node's route
		return addAddress(a, seconds)
	}
	return putAddress(a, seconds)
}

// putAddress adds or replaces an address (rtnetlink(7), RTM_NEWADDR).
func putAddress(a *kernelAddr, seconds int) error {
	life := uint32(seconds)
	if seconds == 0 {
		life = forever
	}
	req := nl.NewNetlinkRequest(unix.RTM_NEWADDR, unix.NLM_F_CREATE|unix.NLM_F_REPLACE|unix.NLM_F_ACK)
	req.Sockets = a.shared.sockets
	msg := nl.NewIfAddrmsg(family(a.ip))
	msg.Index, msg.Prefixlen, msg.Scope = uint32(a.index), uint8(a.bits), a.scope
	req.AddData(msg)
	req.AddData(nl.NewRtAttr(unix.IFA_LOCAL, a.ip.AsSlice()))
	far := a.ip
	if a.peer.IsValid() {
		far = a.peer
	}
	req.AddData(nl.NewRtAttr(unix.IFA_ADDRESS, far.AsSlice()))
	var cache [16]byte // struct ifa_cacheinfo: preferred, valid, created, updated
	// One that was added as deprecated stays so.
	preferred := life
	if a.preferred < a.valid {
		preferred = min(a.preferred, life)
	}
	binary.NativeEndian.PutUint32(cache[0:], preferred)
	binary.NativeEndian.PutUint32(cache[4:], life)
	req.AddData(nl.NewRtAttr(unix.IFA_CACHEINFO, cache[:]))
	if a.metric != 0 {
		req.AddData(nl.NewRtAttr(unix.IFA_RT_PRIORITY, nl.Uint32Attr(a.metric)))
	}
	if a.label != "" {
		req.AddData(nl.NewRtAttr(unix.IFA_LABEL, nl.ZeroTerminated(a.label)))
	}
	if a.broadcast.IsValid() {
		req.AddData(nl.NewRtAttr(unix.IFA_BROADCAST, a.broadcast.AsSlice()))
	}
	req.AddData(nl.NewRtAttr(unix.IFA_FLAGS, nl.Uint32Attr(a.flags&keptFlags)))
	if _, err := req.Execute(unix.NETLINK_ROUTE, 0); err != nil {
		return err
	}
	return a.putRoute(life)
}

// RemoveAddress removes an address wherever it is but from the loopback device.
func RemoveAddress(ip netip.Addr) error {
	return (&ipaddr{name: "IPaddr2"}).Release(Env{Params: map[string]string{"ip": ip.WithZone("").String(), "nic": ip.Zone()}})
}
