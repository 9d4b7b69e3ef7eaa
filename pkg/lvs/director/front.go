package director

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/daemon/pathprobe"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

// front is an interface on which clients reach floating addresses of one family.
type front struct {
	name  string
	index int
	mac   string
	// own is this node's address there, with its network; for IPv6 the link-local one.
	own netip.Prefix
}

// frontage is what is found on a front.
type frontage struct {
	virtual []netip.Addr
	// router is invalid if no default route leads through the interface.
	router netip.Addr
}

// surveyFronts finds the fronts of a configuration. floating has the addresses that the
// cluster moves, with the interface if the resource names one.
func surveyFronts(cfg *ldirectord.Config, floating map[netip.Addr]string, routes routeCache) map[front]frontage {
	type side struct {
		name string
		v6   bool
	}
	sides := map[side][]netip.Addr{}
	for _, v := range cfg.Virtuals {
		a := v.Service.Addr.Addr()
		name, moves := floating[a]
		if moves && name == "" {
			name, _ = routes.to(a)
		}
		if s := (side{name, a.Is6()}); name != "" && !slices.Contains(sides[s], a) {
			sides[s] = append(sides[s], a)
		}
	}
	out := map[front]frontage{}
	for s, virtual := range sides {
		link, err := netlink.LinkByName(s.name)
		if err != nil || link.Attrs().EncapType != "ether" || link.Attrs().RawFlags&unix.IFF_NOARP != 0 {
			continue
		}
		l := link.Attrs()
		if f := (front{l.Name, l.Index, string(l.HardwareAddr), ownAddress(link, virtual[0], floating)}); f.own.IsValid() {
			out[f] = frontage{virtual, pathprobe.Router(f.index, f.own.Addr())}
		}
	}
	return out
}

// ownAddress returns an address of the interface that stays on this node: for IPv4, one in
// the network of the virtual address if there is one.
func ownAddress(link netlink.Link, virtual netip.Addr, floating map[netip.Addr]string) (own netip.Prefix) {
	addrs, _ := netlink.AddrList(link, netlink.FAMILY_ALL) // without any, the port is not probed
	for _, a := range addrs {
		p, err := netip.ParsePrefix(a.IPNet.String())
		if _, moves := floating[p.Addr()]; err != nil || moves || p.Addr().Is6() != virtual.Is6() || virtual.Is6() && !p.Addr().IsLinkLocalUnicast() {
			continue
		}
		if !own.IsValid() || p.Contains(virtual) && !own.Contains(virtual) {
			own = p
		}
	}
	return own
}

// roundTime is how long neighbours have to answer, and the time between two questions.
const roundTime = 250 * time.Millisecond

// round is the result of asking all neighbours on a front once.
type round struct {
	front        front
	begun        time.Time
	asked, heard []netip.Addr
	// void is set if nobody could be asked. Loss of carrier has a hold time of its own.
	void bool
}

// prober asks the neighbours on all fronts, round after round.
type prober struct {
	targets atomic.Pointer[map[front][]netip.Addr]
	rounds  chan round
}

func (p *prober) run(ctx context.Context) {
	askers := map[front]*asker{}
	keep := func(targets map[front][]netip.Addr) {
		maps.DeleteFunc(askers, func(f front, a *asker) bool {
			if len(targets[f]) == 0 {
				a.close()
			}
			return len(targets[f]) == 0
		})
	}
	defer keep(nil)
	for {
		var targets map[front][]netip.Addr
		if t := p.targets.Load(); t != nil {
			targets = *t
		}
		keep(targets)
		begun := time.Now()
		for f, list := range targets {
			if askers[f] == nil && len(list) > 0 {
				if a, err := newAsker(f); err == nil {
					askers[f] = a
				}
			}
			for _, who := range list {
				if a := askers[f]; a != nil {
					a.ask(who)
				}
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(roundTime):
		}
		for f, list := range targets {
			r := round{front: f, begun: begun, asked: list, void: true}
			if a := askers[f]; a != nil {
				r.heard, r.void = a.answers(list), !a.hasCarrier()
			}
			select {
			case <-ctx.Done():
				return
			case p.rounds <- r:
			}
		}
	}
}
