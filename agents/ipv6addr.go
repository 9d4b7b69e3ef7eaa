package agents

// newIPv6addr makes IPaddr2 under the name and with the parameters of Heartbeat's
// agent for IPv6.
func newIPv6addr() *ipaddr {
	a := newIPaddr("IPaddr2")
	a.name, a.meta.name = "IPv6addr", "IPv6addr"
	a.meta.shortdesc = "Manages a floating IPv6 address"
	a.meta.longdesc = "Adds an IPv6 address to a network interface, tells the neighbours, and removes exactly this address again."
	a.meta.params = a.meta.params[:3] // address, nic, cidr_netmask
	a.meta.params[0].name = "ipv6addr"
	return a
}
