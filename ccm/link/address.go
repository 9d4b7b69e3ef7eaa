package link

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/ccm"
)

// Stray is a peer that sends from an address which no ucast line of the link names.
type Stray struct {
	Peer string `json:"peer"`
	Link string `json:"link"`
	From string `json:"from"`
	// Unheard are the addresses of the link's ucast lines from which nothing comes.
	Unheard []string `json:"unheard"`
}

// ucastLink is the addresses of a link that has only ucast lines.
type ucastLink struct {
	others []netip.Addr
	own    bool
}

func bare(a netip.AddrPort) netip.Addr { return a.Addr().Unmap().WithZone("") }

// ucastLinks leaves out the links of which an address is not known yet.
func (t *Transport) ucastLinks() map[string]ucastLink {
	addresses := map[*target]netip.Addr{}
	for _, w := range t.beats.plan.Load().ways {
		addresses[w.target] = bare(w.addr)
	}
	links, unknown := map[string]ucastLink{}, map[string]bool{}
	for _, g := range t.targets {
		name, a := g.medium.link(), addresses[g]
		u, isUDP := g.medium.(*udp)
		l := links[name]
		switch {
		case g.shared || !isUDP || !a.IsValid() || u.local.Load() == nil:
			unknown[name] = true
		case u.isLocal(a) || a.IsLoopback(): // Debian resolves the own name to 127.0.1.1
			l.own = true
		case !slices.Contains(l.others, a):
			l.others = append(l.others, a)
		}
		links[name] = l
	}
	for name := range unknown {
		delete(links, name)
	}
	return links
}

// addresses compares the ucast lines with the addresses in use. unlisted are the links that
// have a line for every node, and none with an address of this machine.
func (t *Transport) addresses() (strays []Stray, unlisted []string) {
	peers := *t.published.Load()
	for name, l := range t.ucastLinks() {
		var found []Stray
		unheard, nodes, absent := slices.Clone(l.others), 0, 0
		for _, p := range peers {
			for i, x := range p.paths {
				if x.link != name {
					continue
				}
				nodes++
				switch from := bare(p.sources[i]); {
				case !p.status.Links[i].Up:
					if from.IsValid() || !slices.ContainsFunc(p.status.Links, func(s ccm.LinkStatus) bool { return s.Up }) {
						absent++ // which explains one unheard address
					}
				case slices.Contains(l.others, from):
					unheard = slices.DeleteFunc(unheard, func(a netip.Addr) bool { return a == from })
				default:
					found = append(found, Stray{Peer: p.status.Name, Link: name, From: from.String()})
				}
			}
		}
		if len(unheard) > absent { // otherwise these peers have joined by themselves
			for _, s := range found {
				for _, a := range unheard {
					s.Unheard = append(s.Unheard, a.String())
				}
				strays = append(strays, s)
			}
		}
		if !l.own && len(l.others) > nodes {
			unlisted = append(unlisted, name)
		}
	}
	slices.SortFunc(strays, func(a, b Stray) int { return slices.Compare([]string{a.Peer, a.Link}, []string{b.Peer, b.Link}) })
	slices.Sort(unlisted)
	return strays, unlisted
}

// own returns, for each link, the addresses of this machine that its ucast lines name, and the first of its interface.
func (t *Transport) own() (addresses []netip.Addr) {
	add := func(a netip.Addr) {
		if a.IsGlobalUnicast() && !slices.Contains(addresses, a) {
			addresses = append(addresses, a)
		}
	}
	for _, m := range t.media {
		u, isUDP := m.(*udp)
		if !isUDP {
			continue
		}
		for _, w := range t.beats.plan.Load().ways {
			if w.target.medium == m && u.isLocal(bare(w.addr)) {
				add(bare(w.addr))
			}
		}
		if ifi, err := net.InterfaceByName(u.iface); err == nil {
			first, _ := u.address(ifi) // it may have none
			add(first)
		}
	}
	return addresses
}

// Sender returns the node that has sent a packet, if it is a frame, of whichever cluster,
// that these keys authenticate. It may overwrite the packet.
func (k Keys) Sender(packet []byte) (node string, ok bool) {
	if len(packet) < fixedHeader {
		return "", false
	}
	var f frame
	if f.decode(packet, newAuthenticator(&k, binary.BigEndian.Uint32(packet[6:])), nil) != nil {
		return "", false
	}
	return f.from, true
}

// NodeAddresses returns the addresses that the ucast lines resolve to, and those from which silent
// peers were last heard.
func (t *Transport) NodeAddresses() (out []netip.Addr) {
	for _, w := range t.beats.plan.Load().ways {
		if !w.target.shared && slices.Contains(t.targets, w.target) {
			out = append(out, bare(w.addr))
		}
	}
	for _, p := range *t.published.Load() {
		for i, from := range p.sources {
			if !p.status.Links[i].Up {
				out = append(out, bare(from))
			}
		}
	}
	return slices.DeleteFunc(out, func(a netip.Addr) bool { return !a.IsValid() })
}
