package readiness

import (
	"net"
	"net/netip"
	"slices"
	"strings"
)

// bindsOf combines the hosts and ports of a database's configuration. Redis marks an optional host with "-".
func (c *check) bindsOf(hosts []string, ports ...string) (out []netip.AddrPort) {
	for _, host := range hosts {
		host = strings.NewReplacer("::*", "::", "*", "0.0.0.0", "localhost", "127.0.0.1").Replace(strings.Trim(host, "- "))
		if _, err := netip.ParseAddr(host); err != nil {
			c.bindsByName = true
		}
		for _, port := range ports {
			if at, ok := parseListen(net.JoinHostPort(host, port)); ok {
				out = append(out, at)
			}
		}
	}
	return out
}

// describeBinds notes whether clients would reach the server where its configuration makes it listen.
func (c *check) describeBinds(s *service, family string) {
	binds, known := c.binds, len(c.binds) > 0 || family == "redis" && c.access != ""
	if isProxy(family) {
		// A test that waits for the floating address has not kept the configuration from being read.
		binds, known = c.ports, s.config != "" && (len(c.ports) > 0 || c.Setup.Active || c.ok() && len(c.Unchecked) == 0)
	}
	if c.Setup.LocalOnly = c.localOnly; !known || c.bindsByName || isProxy(family) && c.includedFrom(s.config) != nil {
		return
	}
	c.Setup.LocalOnly = c.localOnly || !slices.ContainsFunc(binds, func(at netip.AddrPort) bool { return !at.Addr().IsLoopback() })
	for _, r := range c.companions() {
		if !r.address.IsValid() {
			continue
		}
		c.Setup.BindsKnown = true
		for _, at := range binds {
			// nginx and Redis keep :: to IPv6.
			dual := family != "nginx" && family != "redis"
			if ip := at.Addr(); ip == r.address || ip.IsUnspecified() && (dual || ip.Is4() == r.address.Is4()) {
				c.Setup.Binds = append(c.Setup.Binds, at.Port())
			}
		}
	}
	slices.Sort(c.Setup.Binds)
	c.Setup.Binds = slices.Compact(c.Setup.Binds)
}
