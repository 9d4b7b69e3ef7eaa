package director

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

const (
	// anycastLife is the lifetime of an anycast address. The kernel withdraws it for a
	// director that hangs or has died, and so renews it no longer.
	anycastLife  = 8 * time.Second
	anycastRenew = 3 * lookEvery / 2
	// rerouteTime is what routers get to choose another director before the table goes.
	rerouteTime = time.Second
	// handOverTime bounds the wait of a director that ends for another to announce.
	handOverTime = time.Second
	// loopback is the index of the interface lo.
	loopback = 1
)

var anycastSetting = ipvs.Setting{Name: "net/ipv4/vs/sloppy_tcp", Value: "1", Why: "routers move established connections between directors of an anycast address"}

// announcer keeps anycast addresses on lo, from where the host's routing daemon announces them.
type announcer struct {
	// held has the time of each address's last renewal.
	held map[netip.Addr]time.Time
	// failed is why an address could not be set or removed last time.
	failed string
}

// announceable returns the addresses that a director is fit to announce. One that is not
// ready keeps what it holds, and one that yields does so only while a better one announces.
func announceable(r lvs.Report, peers []lvs.Report, anycast []netip.Addr, quorum bool) []netip.Addr {
	usable := r.Usable()
	for _, s := range r.Services {
		if s.Yields != "" && covered(s.Virtual(), peers) || r.NotReady != "" && quorum && !s.Holder {
			usable[s.Virtual()] = false
		}
	}
	return slices.DeleteFunc(slices.Clone(anycast), func(a netip.Addr) bool { return !usable[a] })
}

// covered reports whether one of the directors announces an address and means to keep it.
func covered(a netip.Addr, directors []lvs.Report) bool {
	return slices.ContainsFunc(directors, func(r lvs.Report) bool {
		return slices.ContainsFunc(r.Services, func(s lvs.ServiceReport) bool { return s.Virtual() == a && s.Holder }) &&
			!slices.ContainsFunc(r.Services, func(s lvs.ServiceReport) bool { return s.Virtual() == a && s.Yields != "" })
	})
}

// awaitsSuccessor reports whether other directors could serve an address, and none announces it.
func awaitsSuccessor(a netip.Addr, peers []lvs.Report) (could bool) {
	for _, r := range peers {
		if slices.ContainsFunc(r.Services, func(s lvs.ServiceReport) bool { return s.Virtual() == a && s.Holder }) {
			return false
		}
		could = could || r.Usable()[a]
	}
	return could
}

// handOver lets the directors that have yielded to this one announce before it withdraws.
func (d *Daemon) handOver() {
	c, held := &d.cluster, slices.Collect(maps.Keys(d.announcer.held))
	if len(held) == 0 || !c.quorum {
		return
	}
	leaving := c.sent
	leaving.Services = slices.Clone(leaving.Services)
	for i := range leaving.Services {
		leaving.Services[i].Holder = false
	}
	c.send(leaving, c.unfit)
	for limit := time.After(handOverTime); slices.ContainsFunc(held, func(a netip.Addr) bool { return awaitsSuccessor(a, c.peers) }); {
		select {
		case c.state = <-c.news():
			c.readPeers(time.Now())
		case <-limit:
			return
		}
	}
}

// inherit takes over the addresses that a predecessor has left.
func (n *announcer) inherit(anycast []netip.Addr, host hostState) {
	if n.held != nil {
		return
	}
	n.held = map[netip.Addr]time.Time{}
	for _, a := range anycast {
		if permanent, there := host.looped[a]; there && !permanent {
			n.held[a] = time.Time{}
		}
	}
}

// announce makes the addresses on lo follow the director's fitness, and completes its report.
func (d *Daemon) announce(r *lvs.Report, now time.Time) {
	anycast := slices.DeleteFunc(d.cluster.setup.Anycast(), func(a netip.Addr) bool {
		if d.last.host.looped[a] {
			r.Problems = append(r.Problems, fmt.Sprintf("the anycast address %s is on lo for good, so it cannot be withdrawn; remove it from the host's network configuration", a))
		}
		return d.last.host.looped[a]
	})
	d.announcer.hold(announceable(*r, d.cluster.peers, anycast, d.cluster.quorum), now, d.Log)
	if d.announcer.failed != "" {
		r.Problems = append(r.Problems, d.announcer.failed)
	}
	for i := range r.Services {
		r.Services[i].Holder = d.holds(r.Services[i].Virtual())
	}
}

// hold makes lo have exactly these of the director's addresses, and renews them.
func (n *announcer) hold(want []netip.Addr, now time.Time, log func(string)) {
	lo := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: loopback, Name: "lo"}}
	var errs []error
	for a := range n.held {
		if slices.Contains(want, a) {
			continue
		}
		if err := netlink.AddrDel(lo, onLoopback(a)); !errors.Is(err, unix.EADDRNOTAVAIL) {
			errs = append(errs, err) // its lifetime ends in any case
		}
		delete(n.held, a)
		log("Withdrew the anycast address " + a.String())
	}
	for _, a := range want {
		renewed, had := n.held[a]
		if now.Sub(renewed) < anycastRenew {
			continue
		}
		if err := netlink.AddrReplace(lo, onLoopback(a)); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", a, err))
			delete(n.held, a)
			continue
		}
		if n.held[a] = now; !had {
			log("Announced the anycast address " + a.String())
		}
	}
	n.failed = ""
	if err := errors.Join(errs...); err != nil {
		n.failed = "an anycast address on lo cannot be changed: " + oneLine(err.Error())
	}
}

func (n *announcer) renew(now time.Time, log func(string)) {
	n.hold(slices.Collect(maps.Keys(n.held)), now, log)
}

// withdraw gives up all addresses, and waits for the routers if there were any.
func (n *announcer) withdraw(log func(string)) {
	if len(n.held) > 0 {
		n.hold(nil, time.Now(), log)
		time.Sleep(rerouteTime)
	}
}

func onLoopback(a netip.Addr) *netlink.Addr {
	life := int(anycastLife / time.Second)
	out := &netlink.Addr{IPNet: &net.IPNet{IP: a.AsSlice(), Mask: net.CIDRMask(a.BitLen(), a.BitLen())}, ValidLft: life, PreferedLft: life}
	if a.Is6() {
		// Checks must not come from this address: real servers have it too.
		out.PreferedLft, out.Flags = 0, unix.IFA_F_NODAD
	}
	return out
}
