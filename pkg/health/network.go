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

func openPort(st *client.Status, node string) string {
	return fmt.Sprintf("allow UDP port %s in the firewall of %s, and check the link lines in ha.cf; quorate doctor on %[2]s tells more", st.Parameters["udpport"], node)
}

func restoreAddress(node string) string {
	return "give " + node + " its former address, or correct the ucast line in ha.cf on every node and restart the daemons"
}

func strayFinding(level finding.Level, s link.Stray) finding.Finding {
	return finding.Finding{Level: level, Code: "address-changed", Subject: s.Peer, Remedy: restoreAddress(s.Peer),
		Text: fmt.Sprintf("%s sends its heartbeats on %s from the address %s, which is in no ucast line; none come from %s", s.Peer, s.Link, s.From, strings.Join(s.Unheard, ", "))}
}

// Network names the causes for which one daemon cannot talk to its peers.
func Network(st *client.Status) (fs finding.List) {
	d, others := diagnosis(st), peers(st)
	for _, name := range slices.Sorted(maps.Keys(d.Closed)) {
		fs.Add(finding.Degraded, "link-closed", st.Node, fmt.Sprintf("%s cannot open link %s: %s", st.Node, name, d.Closed[name]), "free the port or correct the interface in ha.cf; the daemon keeps trying")
	}
	missing := slices.ContainsFunc(others, func(p ccm.PeerStatus) bool { return !heard(p) })
	for _, r := range []struct {
		cause, code, remedy string
		matters             bool // while all peers are heard, foreign packets are a neighbour's
	}{
		{"key", "wrong-key", "copy authkeys from a working node, then run quorate reload", missing},
		{"mac", "wrong-key", "copy authkeys from a working node, then run quorate reload", missing},
		{"cluster", "wrong-cluster", "if the sender belongs to this cluster, make the cluster line in its ha.cf the same", missing},
		{"version", "version-differs", "install the same version on all nodes", missing},
		{"unknown-node", "unknown-node", "add it with quorate node add, or stop its daemon", true},
		{"own-name", "duplicate-name", "give each machine its own host name", true},
	} {
		if text := d.Rejected[r.cause]; text != "" && r.matters {
			fs.Add(finding.Degraded, r.code, st.Node, st.Node+" rejects heartbeats "+text, r.remedy)
		}
	}
	for _, name := range d.Unlisted {
		if !slices.ContainsFunc(others, func(p ccm.PeerStatus) bool { return linkUp(p, name) }) {
			fs.Add(finding.Degraded, "address-changed", st.Node, fmt.Sprintf("%s hears nobody on %s, and has none of the addresses in the ucast lines of that link", st.Node, name), restoreAddress(st.Node))
		}
	}
	if len(fs) == 0 && missing && !st.View.Quorum && !slices.ContainsFunc(others, heard) {
		fs.Add(finding.Degraded, "isolated", st.Node, st.Node+" does not hear any other node: they are down, or a firewall or the network drops their heartbeats", openPort(st, st.Node))
	}
	for _, p := range others {
		opinion := d.Gossip[p.Name].Opinion
		stray := slices.IndexFunc(d.Strays, func(s link.Stray) bool { return s.Peer == p.Name })
		switch {
		case stray >= 0 && deaf(st, p, opinion):
			fs.Put(strayFinding(finding.Degraded, d.Strays[stray]))
		case !heard(p) && len(p.HeardBy) > 0:
			fs.Add(finding.Degraded, "unreachable", p.Name, fmt.Sprintf("%s cannot hear %s, which is alive: it is heard by %s", st.Node, p.Name, strings.Join(p.HeardBy, ", ")), openPort(st, st.Node))
		case p.Deaf && p.Type == "arbiter": // gossip reaches it through the others, and no view shows its loss
			fs.Add(finding.Degraded, "one-way", p.Name, fmt.Sprintf("one-way link: the arbiter %s does not hear %s, so it cannot vote for it", p.Name, st.Node), openPort(st, p.Name))
		case heard(p) && deaf(st, p, opinion):
			fs.Add(finding.Degraded, "one-way", p.Name, fmt.Sprintf("one-way link: %s sends heartbeats but answers no probe, so it does not hear %s", p.Name, st.Node), openPort(st, p.Name))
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
				a.Findings.Add(finding.Degraded, "ping-node-down", st.Node, fmt.Sprintf("%s cannot reach the ping node %s", st.Node, p.Name), "check the network between them, and the ping line in ha.cf")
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
			a.Findings.Add(finding.Warning, "version-differs", p.Name, fmt.Sprintf("%s runs version %s, %s runs %s", p.Name, g.Version, a.Node, a.Local.Version), "finish the upgrade: install the same version everywhere, then quorate restart")
		}
		if heard(p) && g.ClockOffset.Abs() > maxClockOffset {
			a.Findings.Add(finding.Warning, "clock-skew", p.Name, fmt.Sprintf("the clocks of %s and %s differ by %s", p.Name, a.Node, Age(g.ClockOffset.Abs())), "run an NTP client on every node; time rules, failure timeouts and logs depend on it")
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
				a.Findings.Add(finding.Degraded, "unreachable", from.Name, fmt.Sprintf("%s cannot hear %s, which is alive: a firewall or the network drops the heartbeats from %[2]s to %[1]s", to.Name, from.Name),
					openPort(a.Local, to.Name))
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
			a.Findings.Add(finding.Degraded, "link-lossy", name, fmt.Sprintf("link %s loses packets: of the heartbeats to %s, %s", name, st.Node, strings.Join(losses[name], ", ")),
				"check cable, switch port, load and rate limits; ip -s link show "+name+" counts errors")
		}
		for _, s := range d.Strays {
			if !a.managesAddress(s.From) {
				a.Findings.Put(strayFinding(finding.Warning, s))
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
			a.Findings.Put(strayFinding(finding.Degraded, strays[i]))
			return
		}
	}
	for _, other := range a.statuses() {
		if other.Node == peer && linkUp(peerOf(other, st.Node), name) {
			a.Findings.Add(finding.Degraded, "one-way", st.Node, fmt.Sprintf("one-way link on %s: %s hears %s, but %[3]s does not hear %[2]s", name, peer, st.Node), openPort(st, st.Node))
			return
		}
	}
	a.Findings.Add(finding.Degraded, "link-down", name, fmt.Sprintf("link %s between %s and %s is down", name, min(st.Node, peer), max(st.Node, peer)), "check cable, switch and firewall; quorate links shows the counters")
}
