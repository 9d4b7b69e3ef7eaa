package rollout

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// LookupIP resolves a host name.
var LookupIP = net.DefaultResolver.LookupNetIP

// Resolve returns the address that a host name or literal stands for. Names are
// resolved once, here, so that heartbeats do not depend on DNS.
func Resolve(ctx context.Context, host string) (netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return a, nil
	}
	if strings.Trim(host, "0123456789.") == "" || strings.ContainsAny(host, ":/") {
		return netip.Addr{}, fmt.Errorf("[%s] is not an address", host)
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	all, err := LookupIP(ctx, "ip", host)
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
