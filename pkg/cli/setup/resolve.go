package setup

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// lookup resolves a host name.
var lookup = net.DefaultResolver.LookupNetIP

// resolve returns the address that a host name or literal stands for. Names are
// resolved once, here, so that heartbeats do not depend on DNS.
func resolve(ctx context.Context, host string) (netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return a, nil
	}
	if strings.Trim(host, "0123456789.") == "" || strings.ContainsAny(host, ":/") {
		return netip.Addr{}, fmt.Errorf("[%s] is not an address", host)
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	all, err := lookup(ctx, "ip", host)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("the host name %s cannot be resolved; write NAME=ADDRESS (%w)", host, err)
	}
	var usable []netip.Addr
	for _, a := range all {
		if a = a.Unmap(); a.IsGlobalUnicast() && !slices.Contains(usable, a) {
			usable = append(usable, a)
		}
	}
	if slices.ContainsFunc(usable, netip.Addr.Is4) {
		usable = slices.DeleteFunc(usable, netip.Addr.Is6)
	}
	switch len(usable) {
	case 0:
		return netip.Addr{}, fmt.Errorf("%s resolves to %v, which other nodes cannot reach (see /etc/hosts); write NAME=ADDRESS", host, all)
	case 1:
		return usable[0], nil
	}
	return netip.Addr{}, fmt.Errorf("%s has several addresses, %v; choose one with NAME=ADDRESS", host, usable)
}

// resolveNodes turns arguments of the forms NAME and NAME=HOST into NAME=ADDRESS.
func resolveNodes(ctx context.Context, args []string) (out []string, err error) {
	for _, arg := range args {
		name, host, explicit := strings.Cut(arg, "=")
		if !explicit {
			if _, err := netip.ParseAddr(name); err == nil {
				return nil, fmt.Errorf("[%s] is not NAME=ADDRESS: a node needs its name, as uname -n prints it", arg)
			}
			host = name
		}
		a, err := resolve(ctx, host)
		if err != nil {
			return nil, err
		}
		out = append(out, name+"="+a.String())
	}
	return out, nil
}

// interfaceOf returns the interface of this machine on whose network an address
// lies, or "", and whether the address is this machine's own.
func interfaceOf(a netip.Addr) (name string, own bool) {
	ifaces, _ := net.Interfaces()
	for _, iface := range ifaces {
		addrs, _ := iface.Addrs()
		for _, x := range addrs {
			switch p, _ := netip.ParsePrefix(x.String()); {
			case p.Addr() == a:
				return iface.Name, true
			case p.Contains(a):
				name = iface.Name
			}
		}
	}
	return name, false
}

// ownInterface returns the interface that has one of the plan's addresses, or "".
func (p *Plan) ownInterface() string {
	for _, n := range p.Nodes {
		if name, own := interfaceOf(netip.MustParseAddr(n.Address)); own { // check has parsed it
			return name
		}
	}
	return ""
}
