package setup

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/quorate/quorate/pkg/cli/rollout"
)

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
		a, err := rollout.Resolve(ctx, host)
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
