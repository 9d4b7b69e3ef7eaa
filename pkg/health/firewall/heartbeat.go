package firewall

import "net/netip"

// Link is the path of heartbeats.
type Link struct {
	Interface string
	Port      uint16
	// Peer is invalid for broadcasts.
	Peer netip.Addr
}

// DropsHeartbeats returns the rule that explains their loss, or "". direction is "from" or "to" if that rule is about
// the peer and not the port. Unless the link is silent some pass, so a rule that drops all input is not the cause.
func (f *Firewall) DropsHeartbeats(l Link, silent bool) (rule, direction string) {
	in := Packet{Arriving: true, IPv6: l.Peer.Is6(), Protocol: "udp", To: netip.AddrPortFrom(netip.Addr{}, l.Port), In: l.Interface}
	if rule = f.targets(in); rule != "" {
		return rule, ""
	}
	if !l.Peer.IsMulticast() {
		in.From = netip.AddrPortFrom(l.Peer.WithZone(""), 0)
	}
	if rule = f.targets(in); rule != "" {
		return rule, "from"
	}
	out := Packet{IPv6: in.IPv6, Protocol: "udp", To: netip.AddrPortFrom(l.Peer.WithZone(""), l.Port), Out: l.Interface}
	if rule = f.targets(out); rule != "" && l.Peer.IsValid() {
		return rule, "to"
	}
	if silent {
		rule = f.Drops(in)
	}
	return rule, ""
}
