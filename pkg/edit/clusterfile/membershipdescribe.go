package clusterfile

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/edit"
)

// Running is what is known of the files of a cluster.
type Running struct {
	Voters agree.Voters
	// Hosts are the voters that have told, nodes first and then by name.
	Hosts []adminapi.Host
	// Pending are the parts of earlier changes that each host has yet to take.
	Pending map[string][]adminapi.Part
	// LinesApplied tells that the further lines of all hosts come from a cluster file.
	LinesApplied bool
	// TimersApplied names the timers that do so.
	TimersApplied []string
	// Replaced are addresses that voters had before an earlier change.
	Replaced []string
	// Unstarted tells that the host is being set up, and may get its addresses later.
	Unstarted bool
	// Lookup returns the addresses of a host name, and Resolve the one to send heartbeats to.
	Lookup  func(host string) []string
	Resolve func(host string) (netip.Addr, error)
}

// Alone takes the ha.cf of one machine for that of the cluster.
func (r Running) Alone(h adminapi.Host) Running {
	r.Voters, r.Hosts = listedVoters(meaning(h.Lines...)), []adminapi.Host{h}
	return r
}

func (r Running) host(name string) *adminapi.Host {
	if i := slices.IndexFunc(r.Hosts, func(h adminapi.Host) bool { return h.Name == name }); i >= 0 {
		return &r.Hosts[i]
	}
	return nil
}

// names returns the nodes or the arbiters.
func (r Running) names(arbiters bool) []string {
	return slices.DeleteFunc(r.Voters.Names(), func(name string) bool { return r.Voters[name].Arbiter != arbiters })
}

// same reports whether two addresses or host names mean one address.
func (r Running) same(a, b string) bool {
	resolvesTo := func(host, address string) bool {
		_, isName := netip.ParseAddr(host)
		_, notAddress := netip.ParseAddr(address)
		return isName != nil && notAddress == nil && slices.Contains(r.Lookup(host), canonical(address))
	}
	return canonical(a) == canonical(b) || resolvesTo(a, b) || resolvesTo(b, a)
}

// owner returns the member that has an address, or "" if none that has told does, or several.
func (r Running) owner(address string) (name string) {
	for _, h := range r.Hosts {
		if strings.EqualFold(h.Name, address) || slices.ContainsFunc(h.Own, func(own string) bool { return r.same(own, address) }) {
			if name != "" {
				return ""
			}
			name = h.Name
		}
	}
	return name
}

// udpLinks is [adminapi.UDPLinks] without the numbers of their lines.
func udpLinks(lines []string) []hacf.Medium {
	links := adminapi.UDPLinks(lines)
	for i := range links {
		links[i].Line = 0
	}
	return links
}

// further returns the lines of an ha.cf that no other key of the file stands for, except [udpLinks].
// It leaves out what a new ha.cf gets anyway, and says so where this one lacks that.
func further(lines []string) (out []string) {
	conf, elsewhere := meaning(lines...), isOneOf(append([]string{"", "node", "arbiter", "bcast", "udp", "ucast", "ucast6", "udpport"}, adminapi.TimerNames...)...)
	for _, line := range lines {
		line, _, _ = strings.Cut(line, "#")
		switch words := strings.Fields(strings.ReplaceAll(line, ",", " ")); {
		case elsewhere(line), isCRM(line):
		case isOneOf("env", "ping", "ping6", "serial")(line):
			for _, value := range words[1:] {
				out = append(out, words[0]+" "+value)
			}
		default:
			out = append(out, strings.Join(strings.Fields(line), " "))
		}
	}
	if out = slices.DeleteFunc(out, isStyle); !conf.Log.Brief {
		out = append(out, "env logstyle=heartbeat")
	}
	if !slices.ContainsFunc(out, isLog) {
		out = append(out, "use_logd on")
	}
	if rest := slices.DeleteFunc(slices.Clone(out), func(line string) bool { return line == defaultLog }); !slices.ContainsFunc(rest, isLog) {
		out = rest
	}
	if conf.CRM != hacf.CRMOn {
		out = append(out, "crm "+conf.CRM.String())
	}
	return out
}

// Membership describes the cluster. Where its members differ, it is the first of them that counts.
func (r Running) Membership() (m Membership) {
	for _, name := range r.names(false) {
		m.Nodes = append(m.Nodes, Member{Name: name})
	}
	arbiters := r.names(true)
	if len(arbiters) > 0 {
		m.Arbiter, arbiters = &Member{Name: arbiters[0]}, arbiters[1:]
	}
	if len(r.Hosts) == 0 {
		return m
	}
	first := r.Hosts[0]
	timers := adminapi.TimersOf(meaning(first.Lines...))
	for _, name := range adminapi.TimerNames {
		if _, has := timers[name]; has {
			m.Timers = append(m.Timers, edit.Pair{Name: name, Value: timers.Text(name)})
		}
	}
	m.Directives = further(first.Lines)
	for _, name := range arbiters {
		m.Directives = append(m.Directives, "arbiter "+name)
	}
	links, uniform := r.links()
	port, last := hacf.DefaultPort, hacf.DefaultPort
	if i := slices.IndexFunc(links, func(l hacf.Medium) bool { return l.Kind == hacf.Ucast }); i >= 0 {
		last = links[i].Port
	}
	usePort := func(p int) {
		if p != port {
			m.Directives, port = append(m.Directives, fmt.Sprint("udpport ", p)), p
		}
	}
	rest := r.assign(&m, links, last)
	for _, l := range rest {
		usePort(l.Port)
		m.Directives = append(m.Directives, adminapi.LinkLine(l))
	}
	if len(rest) < len(links) {
		usePort(last)
	}
	if !uniform {
		m.Interface = ""
	}
	return m
}

// links returns the first member's [udpLinks] and the peers that only others have, because often each
// ha.cf leaves out its own machine. uniform: all members use the same interface for one network.
func (r Running) links() (links []hacf.Medium, uniform bool) {
	links, uniform = udpLinks(r.Hosts[0].Lines), true
	interfaces := func(h adminapi.Host) (names []string) {
		for _, l := range udpLinks(h.Lines) {
			if l.Kind == hacf.Ucast {
				names = append(names, l.Iface)
			}
		}
		return slices.Compact(slices.Sorted(slices.Values(names)))
	}
	for _, h := range r.Hosts[1:] {
		uniform = uniform && slices.Equal(interfaces(h), interfaces(r.Hosts[0]))
		for _, l := range udpLinks(h.Lines) {
			known := slices.ContainsFunc(links, func(x hacf.Medium) bool { return x.Kind == l.Kind && r.same(x.Address, l.Address) })
			if l.Kind == hacf.Ucast && !known && r.owner(l.Address) == r.Hosts[0].Name {
				links = append(links, l)
			}
		}
	}
	return links, uniform
}

// assign gives the voters their addresses among the links of one port, and returns the other links.
func (r Running) assign(m *Membership, links []hacf.Medium, port int) (rest []hacf.Medium) {
	owned := map[string][]hacf.Medium{}
	var unowned []hacf.Medium
	for _, l := range links {
		if _, err := netip.ParseAddr(l.Address); err != nil || l.Port != port {
			continue
		}
		if name := r.owner(l.Address); name != "" {
			owned[name] = append(owned[name], l)
		} else {
			unowned = append(unowned, l)
		}
	}
	// A voter that is down cannot be asked; if there is only one, what is left is its.
	silent := slices.DeleteFunc(r.Voters.Names(), func(name string) bool { return r.host(name) != nil })
	if len(silent) == 1 {
		owned[silent[0]] = unowned
	}
	rest = slices.Clone(links)
	give := func(n *Member) {
		own := owned[n.Name]
		slices.SortStableFunc(own, func(a, b hacf.Medium) int { return strings.Compare(a.Iface, b.Iface) })
		var names []string
		for _, l := range own {
			names = append(names, l.Iface)
		}
		if m.Interface == "" {
			m.Interface = strings.Join(names, ",")
		}
		if m.Interface != strings.Join(names, ",") {
			return
		}
		for _, l := range own {
			n.Addresses = append(n.Addresses, l.Address)
			rest = slices.DeleteFunc(rest, func(x hacf.Medium) bool { return x == l })
		}
	}
	for i := range m.Nodes {
		give(&m.Nodes[i])
	}
	if m.Arbiter != nil {
		give(m.Arbiter)
	}
	return rest
}
