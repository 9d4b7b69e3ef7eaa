package ldirectord

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// Lookup returns the addresses of a host.
type Lookup func(host string) ([]netip.Addr, error)

// DefaultName is the configuration that is meant when none is named.
const DefaultName = "ldirectord.cf"

// dirs are where a configuration is looked for that is no path.
var dirs = []string{"/etc/ha.d/conf", "/etc/ha.d"}

// Find returns the path of a configuration: a name in /etc/ha.d/conf or /etc/ha.d, or
// a path.
func Find(name string) (string, error) {
	if strings.Contains(name, "/") {
		if _, err := os.Stat(name); err != nil {
			return "", err
		}
		return filepath.Abs(name)
	}
	for _, d := range dirs {
		path := filepath.Join(d, name)
		if _, err := os.Stat(path); err == nil {
			return path, nil
		} else if !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
	}
	return "", fmt.Errorf("there is no configuration %s in %s: %w", name, strings.Join(dirs, " or "), fs.ErrNotExist)
}

// Load reads a file. The error is that of reading, or the refusal of its text.
func Load(ctx context.Context, path string) (*Config, []diag.Diagnostic, error) {
	b, err := bounded.ReadArgument(path, bounded.Config)
	if err != nil {
		return nil, nil, err
	}
	c, remarks := Parse(path, string(b), Resolver(ctx))
	return c, remarks, diag.Refusal(remarks)
}

// lookupTime bounds the search for one name.
const lookupTime = 5 * time.Second

// Resolver looks names up as this machine does, each once.
func Resolver(ctx context.Context) Lookup {
	type answer struct {
		list []netip.Addr
		err  error
	}
	known := map[string]answer{}
	return func(host string) ([]netip.Addr, error) {
		a, ok := known[host]
		if !ok {
			ctx, cancel := context.WithTimeout(ctx, lookupTime)
			defer cancel()
			a.list, a.err = net.DefaultResolver.LookupNetIP(ctx, "ip", host)
			known[host] = a
		}
		return a.list, a.err
	}
}

// address is a host and a port, both as names or numbers.
func (p *parser) address(host, port string, v6 bool) (netip.AddrPort, error) {
	n := 0
	if port != "" {
		var err error
		if n, err = net.LookupPort("tcp", port); err != nil {
			return netip.AddrPort{}, fmt.Errorf("there is no port %q", port)
		}
	}
	if a, err := netip.ParseAddr(host); err == nil {
		if a = a.Unmap(); a.Is6() != v6 {
			return netip.AddrPort{}, fmt.Errorf("address %s is of another family than the virtual service", a)
		}
		return netip.AddrPortFrom(a, uint16(n)), nil
	}
	list, err := p.lookup(host)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("host %s is not found (%w); add it to /etc/hosts", host, err)
	}
	for _, a := range list {
		if a = a.Unmap(); a.Is6() == v6 {
			return netip.AddrPortFrom(a, uint16(n)), nil
		}
	}
	return netip.AddrPort{}, fmt.Errorf("host %s has no address of the family of the virtual service", host)
}
