package lvs

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// natServers returns the servers whose replies must pass through the director.
func (s Service) natServers() (out []netip.Addr) {
	for _, at := range s.natEndpoints() {
		out = append(out, at.Addr())
	}
	return out
}

func (s Service) natEndpoints() (out []netip.AddrPort) {
	v, _ := s.Compile() // a wrong definition has none
	if v.Fallback != nil {
		v.Reals = append(v.Reals, *v.Fallback)
	}
	for _, r := range v.Reals {
		if r.Forward == ipvs.Masq {
			out = append(out, r.Addr)
		}
	}
	return out
}

// Remove takes a service out. Other NAT services on its address or its real servers depend
// on its gateway without naming it, so they inherit it; the notes say so.
func (s *Setup) Remove(name string) (notes []string) {
	i := slices.IndexFunc(s.Services, func(v Service) bool { return v.Name == name })
	if i < 0 {
		return nil
	}
	gone := s.Services[i]
	s.Services = slices.Delete(s.Services, i, i+1)
	virtual, gateway := gone.Floating()
	addressStays := slices.ContainsFunc(s.Services, func(o Service) bool { v, g := o.Floating(); return v == virtual || g == virtual })
	routed := gone.natServers()
	for _, o := range s.Services {
		v, g := o.Floating()
		servers := o.natServers()
		shares := slices.ContainsFunc(servers, func(a netip.Addr) bool { return slices.Contains(routed, a) })
		switch {
		case g.IsValid() || len(servers) == 0 || v.IsValid() && v == gateway:
		case gateway.IsValid() && (shares || v.IsValid() && v == virtual):
			o.Settings["gateway"] = gateway.String()
			notes = append(notes, fmt.Sprintf("The gateway %s stays for the real servers of %s. If they do not use it: quorate lvs set %[2]s --gateway ''", gateway, o.Name))
		case shares && virtual.IsValid() && !addressStays:
			notes = append(notes, fmt.Sprintf("%s has real servers in common with %s. If %s is their router, keep it: quorate lvs set %[1]s --gateway %[3]s", o.Name, name, virtual))
		}
	}
	return notes
}
