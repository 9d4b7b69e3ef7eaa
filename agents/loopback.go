package agents

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
)

// With lvs_support a director may also be a real server, which has the service address
// on its loopback device. A start takes the address from there and a stop puts it back.
// A stop adds none that was not there: by default Linux answers ARP for it.

// parkedFile exists while the address is borrowed from the loopback device.
func parkedFile(env *Env, ip netip.Addr) string {
	return filepath.Join(env.runDir(), "quorate-loopback-"+ip.String())
}

// unpark removes the address from the loopback device and records its label.
func (k *host) unpark(env *Env, ip netip.Addr) error {
	found, err := k.find(ip)
	if err != nil {
		return err
	}
	for _, x := range found {
		if l, err := k.h.LinkByIndex(x.index); err != nil || l.Attrs().Flags&net.FlagLoopback == 0 {
			continue
		}
		if err := os.WriteFile(parkedFile(env, ip), []byte(x.label), 0o600); err != nil {
			return fmt.Errorf("lvs_support: %w", err)
		}
		if err := k.remove(&x); err != nil {
			return err
		}
	}
	return nil
}

// park undoes unpark.
func (k *host) park(env *Env, s ipSpec) error {
	label, err := os.ReadFile(parkedFile(env, s.ip))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("lvs_support: %w", err)
	}
	lo, err := k.h.LinkByName("lo")
	if err != nil {
		return fmt.Errorf("lvs_support: loopback device: %w", err)
	}
	if err := k.add(lo, ipSpec{ip: s.ip, preferred: -1}, s.ip.BitLen(), netip.Addr{}, string(label), 0); err != nil {
		return err
	}
	if l, _, err := k.place(s); err == nil && s.ip.Is4() &&
		!sysctlSet(sysctlDir, "all", "arp_ignore") && !sysctlSet(sysctlDir, l.Attrs().Name, "arp_ignore") {
		env.info("%s is back on lo, and this node may still answer ARP for it: set net.ipv4.conf.all.arp_ignore=1 or delete it from lo", s.ip)
	}
	return os.Remove(parkedFile(env, s.ip))
}

// sysctlSet reports whether a kernel setting exists and is not 0.
func sysctlSet(path ...string) bool {
	b, err := os.ReadFile(filepath.Join(path...))
	return err == nil && strings.TrimSpace(string(b)) != "0"
}
