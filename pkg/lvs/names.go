package lvs

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

// Host names are resolved when a service is defined, and stored with their address. So all directors
// have the same table, and a failover does not depend on DNS.

// Resolve gives an address to each server of the service that has only a name. If lookup fails, a server
// keeps the one that it has in old, which may be nil; the notes say so.
func (s *Service) Resolve(old *Service, lookup ldirectord.Lookup) (notes []string, err error) {
	resolved := func(text string, mayBeLocal bool) string {
		r, wrong := ParseReal(text) // Compile reports that
		if wrong != nil || r.Addr.Addr().IsValid() {
			return text
		}
		known := old.addressOf(r.Name)
		list, failed := lookup(r.Name)
		var a netip.Addr
		if failed != nil && known.IsValid() {
			a, notes = known, append(notes, fmt.Sprintf("Real server %s keeps the address %s, because its name cannot be resolved: %v", r.Name, known, failed))
		} else if failed != nil {
			wrong = fmt.Errorf("its name cannot be resolved (%w)", failed)
		} else {
			a, wrong = s.choose(list, known, mayBeLocal)
		}
		if wrong != nil {
			err = errors.Join(err, fmt.Errorf("virtual service %s: real server %s: %w; give its address, as in '%[2]s address=ADDRESS'", s.Name, r.Name, wrong))
			return text
		}
		r.Addr = netip.AddrPortFrom(a, r.Addr.Port())
		return r.String()
	}
	s.Reals = slices.Clone(s.Reals)
	for i, text := range s.Reals {
		s.Reals[i] = resolved(text, false)
	}
	if text := s.Settings["fallback"]; text != "" {
		s.Settings["fallback"] = resolved(text, true)
	}
	return notes, err
}

// choose returns the one address of a name that suits the service.
func (s Service) choose(list []netip.Addr, known netip.Addr, mayBeLocal bool) (netip.Addr, error) {
	v6 := s.Virtual().Addr().Is6() || strings.HasPrefix(s.Get("address"), "fwmark6:")
	var fit []netip.Addr
	for _, a := range list {
		// Debian gives a machine's own name a loopback address.
		if a = a.Unmap(); a.Is6() == v6 && isHost(a) && (mayBeLocal || !a.IsLoopback()) && !slices.Contains(fit, a) {
			fit = append(fit, a)
		}
	}
	switch {
	case slices.Contains(fit, known):
		return known, nil
	case len(fit) == 1:
		return fit[0], nil
	case len(fit) == 0:
		return netip.Addr{}, fmt.Errorf("its name leads to %v, and so to no other machine in the family of the virtual address", list)
	}
	return netip.Addr{}, fmt.Errorf("its name has several addresses, %v", fit)
}

// addressOf returns the address that is stored for a host name, if any.
func (s *Service) addressOf(name string) netip.Addr {
	if s != nil {
		for _, text := range append(slices.Clone(s.Reals), s.Get("fallback")) {
			if r, err := ParseReal(text); err == nil && r.Name == name {
				return r.Addr.Addr()
			}
		}
	}
	return netip.Addr{}
}
