package clusterfile

import (
	"net/netip"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

// resolveServers gives addresses to the real servers that the file only names.
func (b *builder) resolveServers(s *lvs.Service) error {
	if b.lookup == nil {
		if b.lookup = ldirectord.Resolver(b.ctx); b.offline {
			b.lookup = imaginedHosts()
		}
	}
	notes, err := s.Resolve(b.stored.Find(s.Name), b.lookup)
	b.Kept = append(b.Kept, notes...)
	return err
}

// imaginedHosts makes addresses up, because a file may be checked where the cluster's names are unknown.
func imaginedHosts() ldirectord.Lookup {
	known := map[string][]netip.Addr{}
	v4, v6 := netip.MustParseAddr("198.18.0.0"), netip.MustParseAddr("2001:2::") // reserved for tests
	return func(host string) ([]netip.Addr, error) {
		if known[host] == nil {
			v4, v6 = v4.Next(), v6.Next()
			known[host] = []netip.Addr{v4, v6}
		}
		return known[host], nil
	}
}
