package ipvs

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Setting is one of the kernel's that a table needs.
type Setting struct {
	// Name is that of sysctl, with slashes: net/ipv4/ip_forward.
	Name, Value, Why string
}

func (s Setting) file() string { return "/proc/sys/" + s.Name }

// Holds tells whether the kernel is set so.
func (s Setting) Holds() (bool, error) {
	b, err := os.ReadFile(s.file())
	if errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("this kernel has no setting %s, which has to be %s: %s", s.Name, s.Value, s.Why)
	}
	return strings.TrimSpace(string(b)) == s.Value, err
}

// Set makes the kernel be set so.
func (s Setting) Set() error {
	if err := os.WriteFile(s.file(), []byte(s.Value), 0); err != nil {
		return fmt.Errorf("setting %s to %s: %w", s.Name, s.Value, err)
	}
	return nil
}

// Settings are those that a table needs when b carries it out. Only destinations whose
// answers come back through this node need any: those of Masq, and with nftables all.
func Settings(b Backend, t Table) (out []Setting, err error) {
	_, kernel := b.(*Kernel)
	devices := map[string]bool{}
	var v4, v6 bool
	for i := range t {
		for _, d := range t[i].Destinations {
			if kernel && d.Forward != Masq {
				continue
			}
			if d.Addr.Addr().Is6() {
				v6 = true
				continue
			}
			v4 = true
			routes, err := netlink.RouteGet(d.Addr.Addr().AsSlice())
			if err != nil || len(routes) == 0 {
				continue // no way to it now: nothing to redirect
			}
			if l, err := netlink.LinkByIndex(routes[0].LinkIndex); err == nil && l.Attrs().Name != "lo" {
				devices[l.Attrs().Name] = true
			}
		}
	}
	if v6 {
		out = append(out, Setting{"net/ipv6/conf/all/forwarding", "1", "packets pass through this node to real servers and back"})
	}
	if !v4 {
		return out, nil
	}
	out = append(out, Setting{"net/ipv4/ip_forward", "1", "packets pass through this node to real servers and back"})
	for _, d := range append([]string{"all", "default"}, slices.Sorted(maps.Keys(devices))...) {
		out = append(out, Setting{"net/ipv4/conf/" + d + "/send_redirects", "0", "real servers must not be told a shorter way to clients on their own network"})
	}
	if kernel {
		nat, err := sourceNAT()
		if err != nil {
			return nil, err
		}
		if nat {
			out = append(out, Setting{"net/ipv4/vs/conntrack", "1", "the rules of this node change the source of packets, also of those that IPVS sends on"})
		}
	}
	return out, nil
}

// sourceNAT tells whether netfilter changes sources here: by a chain of nftables, which
// iptables makes too.
func sourceNAT() (found bool, err error) {
	w, err := dial(unix.NETLINK_NETFILTER)
	if errors.Is(err, unix.EPROTONOSUPPORT) {
		return false, nil // a kernel without netfilter's part for programs, and so without rules
	}
	if err != nil {
		return false, err
	}
	defer w.close()
	err = w.exchange(func(b []byte) error {
		kind, hook := "", uint32(0)
		err := each(b[min(4, len(b)):], func(typ uint16, v []byte) error {
			switch typ {
			case unix.NFTA_CHAIN_TYPE:
				kind = text(v)
			case unix.NFTA_CHAIN_HOOK:
				return each(v, func(typ uint16, v []byte) error {
					if typ == unix.NFTA_HOOK_HOOKNUM && len(v) == 4 {
						hook = uint32(v[3])
					}
					return nil
				})
			}
			return nil
		})
		found = found || kind == "nat" && hook == unix.NF_INET_POST_ROUTING
		return err
	}, nftMessage(unix.NFT_MSG_GETCHAIN, unix.AF_UNSPEC, unix.NLM_F_DUMP, nil))
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EOPNOTSUPP) {
		return false, nil // a kernel without nftables
	}
	if err != nil {
		return false, fmt.Errorf("asking nftables for its chains: %w", err)
	}
	return found, nil
}
