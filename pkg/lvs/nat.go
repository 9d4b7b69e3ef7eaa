package lvs

import (
	"net/netip"

	"github.com/quorate/quorate/cib"
)

// NATService is a virtual service whose replies must pass through the node that has its floating address.
type NATService struct {
	Service
	Virtual netip.Addr
	Servers []netip.AddrPort
}

// NATServices returns those of a CIB.
func NATServices(root *cib.Element) (out []NATService) {
	for _, s := range Stored(root).Services {
		if virtual, _ := s.Floating(); virtual.IsValid() {
			if servers := s.natEndpoints(); len(servers) > 0 {
				out = append(out, NATService{s, virtual, servers})
			}
		}
	}
	return out
}
