package health

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
)

// maxClockOffset is the skew from which logs mislead and time rules act at the wrong time.
const maxClockOffset = 2 * time.Second

func heard(p ccm.PeerStatus) bool { return p.Status == "active" || p.Status == "up" }

// peers returns the other nodes and arbiters.
func peers(st *client.Status) []ccm.PeerStatus {
	return slices.DeleteFunc(slices.Clone(st.Peers), func(p ccm.PeerStatus) bool { return p.Name == st.Node || p.Type == "ping" })
}

func peerOf(st *client.Status, name string) ccm.PeerStatus {
	for _, p := range st.Peers {
		if p.Name == name {
			return p
		}
	}
	return ccm.PeerStatus{}
}

func diagnosis(st *client.Status) link.Diagnosis {
	if st.Observed == nil {
		return link.Diagnosis{}
	}
	return st.Observed.Links
}

func udpPort(st *client.Status) string { return st.Parameters["udpport"] }

func strayFinding(s link.Stray, linkWorks bool) finding.Finding {
	return finding.AddressChanged.Mild(linkWorks).New(s.Peer, s.Link, s.From, strings.Join(s.Unheard, ", "))
}

// Network names the causes for which one daemon cannot talk to its peers.
func Network(st *client.Status) (fs finding.List) {
	d, others := diagnosis(st), peers(st)
	for _, name := range slices.Sorted(maps.Keys(d.Closed)) {
		fs.Add(finding.LinkClosed, st.Node, name, d.Closed[name])
	}
	missing := slices.ContainsFunc(others, func(p ccm.PeerStatus) bool { return !heard(p) })
	for _, r := range []struct {
		cause   string
		kind    *finding.Kind
		matters bool // while all peers are heard, foreign packets are a neighbour's
	}{
		{"key", finding.WrongKey, missing},
		{"mac", finding.WrongKey, missing},
		{"cluster", finding.WrongCluster, missing},
		{"version", finding.VersionRejected, missing},
		{"unknown-node", finding.UnknownNode, true},
		{"own-name", finding.DuplicateName, true},
	} {
		if text := d.Rejected[r.cause]; text != "" && r.matters {
			fs.Add(r.kind, st.Node, text)
		}
	}
	for _, name := range d.Unlisted {
		if !slices.ContainsFunc(others, func(p ccm.PeerStatus) bool { return linkUp(p, name) }) {
			fs.Add(finding.OwnAddressChanged, st.Node, name)
		}
	}
	if len(fs) == 0 && missing && !st.View.Quorum && !slices.ContainsFunc(others, heard) {
		fs.Add(finding.Isolated, st.Node, udpPort(st))
	}
	for _, p := range others {
		opinion := d.Gossip[p.Name].Opinion
		stray := slices.IndexFunc(d.Strays, func(s link.Stray) bool { return s.Peer == p.Name })
		switch {
		case stray >= 0 && deaf(st, p, opinion):
			fs.Put(strayFinding(d.Strays[stray], false))
		case !heard(p) && len(p.HeardBy) > 0:
			fs.Add(finding.Unreachable, p.Name, st.Node, udpPort(st), strings.Join(p.HeardBy, ", "))
		case p.Deaf && p.Type == "arbiter": // gossip reaches it through the others, and no view shows its loss
			fs.Add(finding.DeafArbiter, st.Node, p.Name, udpPort(st))
		case heard(p) && deaf(st, p, opinion):
			fs.Add(finding.OneWay, st.Node, p.Name, udpPort(st))
		}
	}
	return fs
}

// deaf reports whether a peer that is heard answers neither direct nor indirect probes.
func deaf(st *client.Status, p ccm.PeerStatus, opinion link.Opinion) bool {
	switch {
	case opinion == "" || opinion == link.OpinionAlive:
		return false
	case p.Type == "arbiter": // the view does not tell whether it takes part
		return opinion != link.OpinionSuspect
	}
	return !st.View.Quorum || !st.View.Has(p.Name)
}

// links reports dead links between nodes that still hear each other, dead ping nodes,
// and what gossip says about versions and clocks.
func (a *assessment) links() {
	for _, st := range a.statuses() {
		for _, p := range st.Peers {
			if p.Type == "ping" && p.Status == "dead" {
				a.Findings.Add(finding.PingNodeDown, st.Node, p.Name)
			}
		}
		for _, p := range peers(st) {
			for _, l := range p.Links {
				if heard(p) && !l.Up && expected(st, l) {
					a.deadLink(st, p.Name, l.Name)
				}
			}
		}
	}
	a.unsoundLinks()
	if a.Local == nil {
		return
	}
	for _, p := range peers(a.Local) {
		g := diagnosis(a.Local).Gossip[p.Name]
		if heard(p) && g.Version != "" && g.Version != a.Local.Version {
			a.Findings.Add(finding.VersionDiffers, p.Name, g.Version, a.Node, a.Local.Version)
		}
		if heard(p) && g.ClockOffset.Abs() > maxClockOffset {
			a.Findings.Add(finding.ClockSkew, p.Name, a.Node, Age(g.ClockOffset.Abs()))
		}
	}
}

// deafPeers names the pair and the direction when two other nodes, which are both heard here,
// cannot be in one view. The one that does not hear is often outside it, and cannot be asked.
func (a *assessment) deafPeers() {
	if a.Local == nil {
		return
	}
	alive := slices.DeleteFunc(peers(a.Local), func(p ccm.PeerStatus) bool { return !heard(p) })
	outside := func(p ccm.PeerStatus) bool { return p.Type != "arbiter" && !a.Local.View.Has(p.Name) }
	for _, from := range alive {
		for _, to := range alive {
			if from.Name != to.Name && (outside(from) || outside(to)) && !slices.Contains(from.HeardBy, to.Name) &&
				!slices.ContainsFunc(a.Members, func(st *client.Status) bool { return st.Node == to.Name }) { // which says so itself
				a.Findings.Add(finding.PeersApart, from.Name, to.Name, udpPort(a.Local))
			}
		}
	}
}

// unsoundLinks reports links that still carry heartbeats, but lose some or have an outdated address.
func (a *assessment) unsoundLinks() {
	for _, st := range a.statuses() {
		d := diagnosis(st)
		var names []string
		losses := map[string][]string{}
		for _, l := range d.Lossy {
			if losses[l.Link] == nil {
				names = append(names, l.Link)
			}
			losses[l.Link] = append(losses[l.Link], fmt.Sprintf("%d of the last %d from %s", l.Lost, l.Of, l.Peer))
		}
		for _, name := range names {
			a.Findings.Add(finding.LinkLossy, name, st.Node, strings.Join(losses[name], ", "))
		}
		for _, s := range d.Strays {
			if !a.managesAddress(s.From) {
				a.Findings.Put(strayFinding(s, true))
			}
		}
	}
}

// managesAddress reports whether a resource has the address, which can make it the source
// of a node's packets.
func (a *assessment) managesAddress(address string) (found bool) {
	if resources := a.Root.Path("configuration", "resources"); resources != nil {
		resources.Walk(func(e *cib.Element) bool {
			ip, err := netip.ParseAddr(e.Get("value"))
			found = found || err == nil && ip.String() == address
			return !found
		})
	}
	return found
}

// expected reports whether a link should reach a peer. A point-to-point link reaches
// only one, so a link that never did is a fault only if it never reached anybody.
func expected(st *client.Status, l ccm.LinkStatus) bool {
	return l.Silence >= 0 || !slices.ContainsFunc(peers(st), func(p ccm.PeerStatus) bool {
		return !heard(p) || slices.ContainsFunc(p.Links, func(x ccm.LinkStatus) bool { return x.Name == l.Name && x.Silence >= 0 })
	})
}

func linkUp(p ccm.PeerStatus, name string) bool {
	return slices.ContainsFunc(p.Links, func(l ccm.LinkStatus) bool { return l.Name == name && l.Up })
}

func (a *assessment) deadLink(st *client.Status, peer, name string) {
	for _, other := range a.statuses() {
		strays := diagnosis(other).Strays
		if i := slices.IndexFunc(strays, func(s link.Stray) bool { return s.Peer == st.Node && s.Link == name }); i >= 0 {
			a.Findings.Put(strayFinding(strays[i], false))
			return
		}
	}
	for _, other := range a.statuses() {
		if other.Node == peer && linkUp(peerOf(other, st.Node), name) {
			a.Findings.Add(finding.OneWayLink, peer, st.Node, udpPort(st), name)
			return
		}
	}
	a.Findings.Add(finding.LinkDown, name, min(st.Node, peer), max(st.Node, peer))
}
