package director

import (
	"context"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
)

// addressNews delivers the changes of this machine's addresses, so that a report names the
// new holder of a virtual address at once. Without them the next look finds it out.
func addressNews(ctx context.Context) <-chan netlink.AddrUpdate {
	news := make(chan netlink.AddrUpdate)
	if netlink.AddrSubscribe(news, ctx.Done()) != nil {
		return nil
	}
	context.AfterFunc(ctx, func() {
		for range news { // the subscription ends only when its last change is taken
		}
	})
	return news
}

// changesHolder reports whether a virtual address has come or gone with this change.
// Most changes only renew a lifetime.
func (d *Daemon) changesHolder(u netlink.AddrUpdate) (netip.Addr, bool) {
	ip, _ := netip.AddrFromSlice(u.LinkAddress.IP)
	ip = ip.Unmap()
	was := d.local[ip]
	if d.local[ip] = true; !u.NewAddr {
		delete(d.local, ip)
	}
	return ip, (!was || !u.NewAddr) && slices.ContainsFunc(d.m.services, func(s *service) bool { return s.Service.Addr.Addr() == ip })
}

// holds reports whether this director has a virtual address.
func (d *Daemon) holds(a netip.Addr) bool {
	_, announced := d.announcer.held[a]
	return announced || d.last.host.local[a]
}
