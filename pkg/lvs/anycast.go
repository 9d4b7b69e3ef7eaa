package lvs

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

// AnycastDefaults replace the usual defaults for a new anycast service, because every director must
// choose the same server for a client.
var AnycastDefaults = map[string]string{"method": "dr", "scheduler": "mh"}

// Anycast returns the address if all fit directors serve it at once; else it is invalid.
func (s Service) Anycast() netip.Addr {
	if !strings.EqualFold(s.Get("anycast"), "yes") {
		return netip.Addr{}
	}
	return s.Virtual().Addr()
}

// Anycast returns the anycast addresses of all services.
func (s Setup) Anycast() (out []netip.Addr) {
	for _, v := range s.Services {
		if a := v.Anycast(); a.IsValid() && !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	return out
}

// checkAnycast refuses what cannot work with several active directors.
func (s Service) checkAnycast(v ldirectord.Virtual) error {
	settings := &values{get: s.Get}
	if !settings.yes("anycast") {
		return settings.err
	}
	if v.Service.Mark != 0 || !v.Service.Addr.Addr().IsGlobalUnicast() {
		return errors.New("anycast needs an address that routers can pass on")
	}
	for _, name := range []string{"gateway", "nic", "netmask"} {
		if s.Get(name) != "" {
			return fmt.Errorf("an anycast address does not float, and has no %s; leave it out, or add --%[1]s ''", name)
		}
	}
	if slices.ContainsFunc(v.Reals, func(r ldirectord.Real) bool { return r.Forward == ipvs.Masq }) || v.Fallback != nil && v.Fallback.Forward == ipvs.Masq {
		return errors.New("with anycast, replies cannot return through the director that NAT needs; use --method dr or --method tunnel")
	}
	return nil
}

// checkAnycast refuses an address that is anycast for one service and floats for another.
func (s Setup) checkAnycast() error {
	anycast := s.Anycast()
	for _, v := range s.Services {
		virtual, gateway := v.Floating()
		for _, a := range []netip.Addr{virtual, gateway} {
			if slices.Contains(anycast, a) {
				return fmt.Errorf("%s floats for virtual service %s, and is anycast for another; use another address, or the same setting for both", a, v.Name)
			}
		}
	}
	return nil
}
