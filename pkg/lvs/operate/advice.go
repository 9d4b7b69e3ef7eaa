package operate

import (
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// Advise says what to set up on the real servers.
func Advise(w io.Writer, setup lvs.Setup, name string, reports []lvs.Report) {
	s := *setup.Find(name)
	v, err := s.Compile()
	if err != nil {
		return
	}
	if v.Service.Mark != 0 {
		fmt.Fprintf(w, "\nEach director needs a firewall rule that sets mark %d, and the cluster a resource for the address.\n", v.Service.Mark)
		return
	}
	if a := s.Anycast(); a.IsValid() {
		fmt.Fprintf(w, "\nA fit director has %s on lo. The routing daemon of each must announce it only then; in FRR:\n  bgp network import-check\n  network %[1]s/%d\n", a, a.BitLen())
	}
	if v.Fallback != nil && !v.Fallback.Addr.Addr().IsLoopback() {
		v.Reals = append(v.Reals, *v.Fallback)
	}
	for _, method := range []ipvs.Forward{ipvs.Masq, ipvs.Route, ipvs.Tunnel} {
		var hosts []string
		var addresses []netip.Addr
		for _, r := range v.Reals {
			if r.Forward == method {
				hosts, addresses = append(hosts, r.Host), append(addresses, r.Addr.Addr())
			}
		}
		if len(hosts) == 0 {
			continue
		}
		purpose, commands, note := needs(v.Service.Addr.Addr(), method)
		if method == ipvs.Masq {
			purpose, commands, note = natNeeds(setup, name, addresses, LocalNetworks())
		}
		fmt.Fprintf(w, "\nOn %s, %s (and make it permanent):\n    %s\n%s\n", strings.Join(hosts, ", "), purpose, strings.Join(commands, "\n    "), note)
	}
	if i := slices.IndexFunc(reports, func(r lvs.Report) bool { return r.Backend == "nftables" }); i >= 0 {
		fmt.Fprintf(w, "\nThe kernel of %s has no IPVS, so nftables is used: connections do not survive a failover.\n", reports[i].Node)
	}
}

// natNeeds returns what the real servers of a NAT service need: a floating router in their
// own network. That is the gateway of any service on the same address, or the address itself.
func natNeeds(setup lvs.Setup, name string, servers []netip.Addr, nets Networks) (purpose string, commands []string, note string) {
	const route = "ip route replace default via "
	purpose, note = "route the replies through the active director", "Clients in the real servers' own network cannot use NAT."
	own := *setup.Find(name)
	vip := own.Virtual().Addr()
	if gateway := routerOf(setup, &own); gateway.IsValid() {
		return purpose, []string{route + gateway.String()}, note
	}
	remedy := fmt.Sprintf("quorate lvs set %s --gateway FREE-ADDRESS", name)
	switch subnet, known := nets.Around(vip); {
	case !known:
		note += fmt.Sprintf("\nIf the real servers are not in the network of %s, give them a floating router in\ntheirs instead: %s", vip, remedy)
	case slices.ContainsFunc(servers, func(a netip.Addr) bool { return !subnet.Contains(a) }):
		return purpose, []string{route + "FREE-ADDRESS"}, fmt.Sprintf("They are not in %s, so first give them a floating router in their own network:\n    %s\n%s", subnet, remedy, note)
	}
	return purpose, []string{route + vip.String()}, note
}

// routerOf returns the gateway of a service, or else of another on the same address. It is invalid without one, and for nil.
func routerOf(setup lvs.Setup, own *lvs.Service) netip.Addr {
	if own != nil {
		for _, s := range append([]lvs.Service{*own}, setup.Services...) {
			if s.Get("gateway") != "" && s.Virtual().Addr() == own.Virtual().Addr() {
				_, gateway := s.Floating()
				return gateway
			}
		}
	}
	return netip.Addr{}
}

// needs returns what a real server needs for direct routing or a tunnel.
func needs(vip netip.Addr, method ipvs.Forward) (purpose string, commands []string, note string) {
	device, note := "lo", "The real servers must share a network segment with the directors."
	if vip.Is4() {
		commands = []string{"sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2"}
	}
	if method == ipvs.Tunnel {
		note = fmt.Sprintf("Their routers must let replies from %s pass.", vip)
		if device = "tunl0"; vip.Is4() {
			commands = append(commands, "modprobe ipip", "sysctl -w net.ipv4.conf.tunl0.rp_filter=0 net.ipv4.conf.all.rp_filter=0")
		} else {
			device, commands = "ip6tnl0", append(commands, "modprobe ip6_tunnel")
		}
		commands = append(commands, "ip link set "+device+" up")
	}
	return "accept the address without announcing it", append(commands, fmt.Sprintf("ip address add %s/%d dev %s", vip, vip.BitLen(), device)), note
}
