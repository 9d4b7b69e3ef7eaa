package lvs

import (
	"net/netip"

	"github.com/quorate/quorate/pengine"
)

// UnfitAttribute names the attribute by which a director gives up the service's address;
// "" for a firewall mark.
func (s ServiceReport) UnfitAttribute() string {
	if a := s.Virtual(); a.IsValid() {
		return pengine.UnfitAttribute(a)
	}
	return ""
}

// Handicaps returns, by the key of the service, why own should leave the service's
// address to another director: one that serves more of the services on that address. As
// the comparison is strict, at least one director has no handicap for each address.
func Handicaps(own Report, all []Report) map[string]string {
	out := map[string]string{}
	for _, peer := range all {
		if peer.Node == own.Node || peer.Source != own.Source {
			continue
		}
		lead, serves := map[string]int{}, map[string]bool{}
		for _, s := range peer.Services {
			if s.Serves() {
				serves[s.Key()] = true
				lead[s.UnfitAttribute()]++
			}
		}
		for _, s := range own.Services {
			if s.Serves() {
				lead[s.UnfitAttribute()]--
			}
		}
		for _, s := range own.Services {
			switch attr := s.UnfitAttribute(); {
			case attr == "" || lead[attr] <= 0 || s.Serves() || !serves[s.Key()] || out[s.Key()] != "":
			case s.Fault != "":
				out[s.Key()] = "it cannot forward: " + s.Fault
			default:
				out[s.Key()] = "it reaches no real server, while another director does"
			}
		}
	}
	return out
}

// Usable returns the addresses on which clients of this director get an answer, be it from a fallback.
func (r Report) Usable() map[netip.Addr]bool {
	out := map[netip.Addr]bool{}
	for _, s := range r.Services {
		if s.Serves() || s.Fallback != "" && s.Fault == "" {
			out[s.Virtual()] = true
		}
	}
	return out
}

// Shortcomings is [Handicaps] for a director without quorum, which cannot compare itself
// with others: it leaves an address on which it has nothing to offer.
func Shortcomings(own Report) map[string]string {
	out, usable := map[string]string{}, own.Usable()
	for _, s := range own.Services {
		switch a := s.Virtual(); {
		case !a.IsValid() || usable[a]:
		case s.Fault != "":
			out[s.Key()] = "it cannot forward: " + s.Fault
		default:
			out[s.Key()] = "it reaches no real server"
		}
	}
	return out
}
