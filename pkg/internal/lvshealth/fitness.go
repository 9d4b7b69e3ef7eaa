package lvshealth

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// UnfitPrefix begins the names of the attributes that location rules place addresses by.
const UnfitPrefix = "lvs-unfit-"

// Values of those attributes.
const (
	// UnfitAll says that the director can serve none of its services.
	UnfitAll = "all"
	// UnfitSome says that it serves some, but another serves more on this address.
	UnfitSome = "some"
)

// UnfitAttribute names the attribute that a director sets while another director can
// serve an address better.
func UnfitAttribute(a netip.Addr) string {
	return UnfitPrefix + strings.ReplaceAll(a.String(), ":", ".")
}

// UnfitAttribute is that of the service's address; "" for a firewall mark.
func (s Service) UnfitAttribute() string {
	a, err := netip.ParseAddrPort(s.Address)
	if err != nil {
		return ""
	}
	return UnfitAttribute(a.Addr())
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
				out[s.Key()] = fmt.Sprintf("it reaches no real server, while %s does", peer.Node)
			}
		}
	}
	return out
}

// Why explains which directors a resource avoids because they cannot serve.
func Why(root *cib.Element, resource string) (out []string) {
	ids := []string{resource}
	for _, g := range root.Path("configuration", "resources").All("group") {
		if g.ID() == resource || slices.ContainsFunc(g.Children, func(e *cib.Element) bool { return e.ID() == resource }) {
			ids = append(ids, g.ID())
			for _, p := range g.All("primitive") {
				ids = append(ids, p.ID())
			}
		}
	}
	used := map[string]bool{}
	for _, c := range root.Path("configuration", "constraints").All("rsc_location") {
		if slices.Contains(ids, c.Get("rsc")) {
			c.Walk(func(e *cib.Element) bool { used[e.Get("attribute")] = true; return true })
		}
	}
	for _, r := range Read(root) {
		for _, s := range r.Services {
			if s.Yields != "" && used[s.UnfitAttribute()] {
				out = append(out, fmt.Sprintf("%s is unfit to serve %s: %s", r.Node, s.Name, s.Yields))
			}
		}
	}
	return out
}
