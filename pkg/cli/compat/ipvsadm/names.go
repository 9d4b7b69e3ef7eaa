package ipvsadm

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// lookupTime is how long all questions for names together may take.
const lookupTime = 3 * time.Second

// resolver turns names into numbers, as the system has them.
type resolver struct{}

// Host implements [ipvs.Resolver]; IPv4 goes first.
func (resolver) Host(name string) (netip.Addr, error) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTime)
	defer cancel()
	for _, network := range []string{"ip4", "ip6"} {
		if list, err := net.DefaultResolver.LookupNetIP(ctx, network, name); err == nil && len(list) > 0 {
			return list[0].Unmap(), nil
		}
	}
	return netip.Addr{}, fmt.Errorf("host %q is not known: %w", name, ipvs.ErrInvalid)
}

// Port implements [ipvs.Resolver].
func (resolver) Port(p ipvs.Protocol, name string) (uint16, error) {
	for n, known := range services("/etc/services") {
		if known == name && n.protocol == p {
			return n.port, nil
		}
	}
	n, err := net.LookupPort(strings.ToLower(string(p)), name)
	return uint16(n), err
}

// service is a well-known port.
type service struct {
	protocol ipvs.Protocol
	port     uint16
}

// services reads a file such as /etc/services; without one nothing has a name.
func services(file string) map[service]string {
	out := map[service]string{}
	f, err := os.Open(file)
	if err != nil {
		return out
	}
	defer f.Close()
	for sc := bufio.NewScanner(f); sc.Scan(); {
		line, _, _ := strings.Cut(sc.Text(), "#")
		w := strings.Fields(line)
		if len(w) < 2 {
			continue
		}
		port, proto, _ := strings.Cut(w[1], "/")
		n, err := strconv.ParseUint(port, 10, 16)
		at := service{ipvs.Protocol(strings.ToUpper(proto)), uint16(n)}
		if _, there := out[at]; err == nil && !there {
			out[at] = w[0]
		}
	}
	return out
}

// namesFor writes what the command wants: names, unless it has the option -n.
func namesFor(ctx context.Context, c *ipvs.Command) ipvs.Names {
	n := ipvs.Names{Exact: c.Given["exact"]}
	if c.Given["numeric"] {
		return n
	}
	ports, hosts := services("/etc/services"), map[netip.Addr]string{}
	end := time.Now().Add(lookupTime)
	n.Port = func(p ipvs.Protocol, port uint16) string {
		if name := ports[service{p, port}]; name != "" {
			return name
		}
		return strconv.Itoa(int(port))
	}
	n.Host = func(a netip.Addr) string {
		name, known := hosts[a]
		if !known {
			name = a.String()
			ctx, cancel := context.WithDeadline(ctx, end)
			if list, err := net.DefaultResolver.LookupAddr(ctx, name); err == nil && len(list) > 0 {
				name = strings.TrimSuffix(list[0], ".")
			}
			cancel()
			hosts[a] = name
		}
		return name
	}
	return n
}
