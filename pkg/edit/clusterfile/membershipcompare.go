package clusterfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// NamesLinks reports whether the file says more about ha.cf than names and timers.
func (m Membership) NamesLinks() bool {
	return m.Interface != "" || m.namesLines() || slices.ContainsFunc(m.Voters(), func(n Member) bool { return len(n.Addresses) > 0 })
}

func (m Membership) namesLines() bool { return len(m.Directives) > 0 || m.at["ha.cf"] != 0 }

// Wanted returns what the file with that name asks of the ha.cf of a cluster, and why that cannot be done or is not all.
func (m Membership) Wanted(file string, r Running) (c adminapi.Change, ds []diag.Diagnostic) {
	p := &problems{file: file}
	if r.LinesApplied && !m.namesLines() && m.at["nodes"] != 0 { // the key was deleted with its last line
		m.at = maps.Clone(m.at)
		m.at["ha.cf"] = m.at["nodes"]
	}
	voters := m.wantedVoters(r, p)
	if len(m.Voters()) > 0 || m.namesLines() {
		c.Voters = voters
	}
	timers := m.GivenTimers()
	if m.at["nodes"] != 0 { // a timer that was deleted from the file gets the value of a new cluster
		for _, name := range r.TimersApplied {
			first := m.firstTimers()
			timers[name] = cmp.Or(first[name], first["deadtime"]) // the default of address_deadtime
		}
	}
	if len(timers) > 0 {
		c.Timers = timers
	}
	// A voter that is down keeps its links, and must find its way back through them.
	absent := strings.Join(slices.DeleteFunc(r.Voters.Names(), func(name string) bool {
		_, stays := voters[name]
		return !stays || r.host(name) != nil
	}), ", ")
	warn := func(remedy, format string, a ...any) {
		ds = append(ds, diag.New(file, m.at["nodes"], diag.Warning, remedy, fmt.Sprintf(format, a...)))
	}
	if c.Links = m.wantedLinks(r, voters, p); c.Links != nil && len(c.Links.Drop) > 0 && absent != "" {
		c.Links.Drop = nil
		warn("apply the file again when all nodes run", "the links that the file lacks stay, because %s may need them", absent)
	}
	if m.namesLines() {
		c.Lines = slices.DeleteFunc(m.HACF(leftOpen), func(line string) bool { return !adminapi.IsFurther(line) })
	}
	for _, h := range r.Hosts {
		switch lost := lacking(furtherOnly(m.HACF(leftOpen)), furtherOnly(h.Lines)); {
		case !m.namesLines():
		case meaning(h.Lines...).Cluster != meaning(m.Directives...).Cluster:
			p.add(m.at["ha.cf"], "write under ha.cf: cluster "+meaning(h.Lines...).Cluster+"; the key name renames it for alerts", "the nodes know each other by the cluster line of ha.cf, which cannot change")
		case absent != "" && slices.ContainsFunc(lost, isLink):
			p.add(m.at["ha.cf"], "apply the file when all nodes run", "a link cannot be deleted while %s may need it", absent)
		}
	}
	ds = append(slices.Compact(p.list), ds...)
	diag.Sort(ds)
	return c, ds
}

// furtherOnly is [further] without the weights, which belong to the voters.
func furtherOnly(lines []string) []string {
	return slices.DeleteFunc(further(lines), isOneOf("weight"))
}

// lacking returns the lines of b that a lacks.
func lacking(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(b), func(line string) bool { return slices.Contains(a, line) })
}

// wantedVoters takes the nodes for a list of all voters. Where the file says nothing, they stay.
func (m Membership) wantedVoters(r Running, p *problems) agree.Voters {
	voters, lines := maps.Clone(r.Voters), meaning(m.Directives...)
	maps.DeleteFunc(voters, func(_ string, v agree.Voter) bool { return len(m.Nodes) > 0 || v.Arbiter && m.Arbiter != nil })
	members := m.Voters()
	for _, name := range lines.Arbiters {
		members = append(members, Member{Name: name, Line: m.at["ha.cf"]})
	}
	for i, n := range members {
		name, arbiter := strings.ToLower(n.Name), i >= len(m.Nodes)
		v, votes := r.Voters[name]
		if !votes {
			v = agree.Voter{Weight: agree.DefaultWeight, Arbiter: arbiter}
		} else if v.Arbiter != arbiter {
			p.add(n.Line, "first apply a file without it", "%s cannot change between node and arbiter in one step", name)
		}
		voters[name] = v
	}
	for name, v := range voters {
		if weight, given := lines.Weights[name]; given {
			v.Weight = weight
		} else if m.namesLines() {
			v.Weight = agree.DefaultWeight
		}
		voters[name] = v
	}
	return voters
}

// wantedLinks returns the links of the file, and those between its voters that it lacks.
func (m Membership) wantedLinks(r Running, voters agree.Voters, p *problems) *adminapi.Links {
	var have []hacf.Medium
	for _, h := range r.Hosts {
		have = append(have, udpLinks(h.Lines)...)
	}
	links, names, port := new(adminapi.Links), m.interfaces(), 0
	if m.namesLines() {
		all := udpLinks(append(slices.Clone(m.Directives), "bcast "+anyInterface))
		port = all[len(all)-1].Port
	}
	want := func(line int, l hacf.Medium) {
		// A line that is there may have a host name for the address, and the other way round.
		if i := slices.IndexFunc(have, func(x hacf.Medium) bool { return x.Kind == l.Kind && r.same(x.Address, l.Address) }); i >= 0 {
			l.Address = have[i].Address
		} else if l.Kind == hacf.Ucast {
			address, err := r.Resolve(l.Address)
			if err != nil {
				p.add(line, "", "%v", err)
			}
			l.Address = address.String()
		}
		for _, h := range r.Hosts {
			isNew := !slices.ContainsFunc(have, func(x hacf.Medium) bool { return adminapi.Fits(l, x) })
			if on := h.InterfaceOf(l.Address); isNew && on != "" && cmp.Or(l.Iface, on) != on {
				p.add(cmp.Or(m.at["interface"], line), "correct the interface", "%s reaches %s on %s, not on %s", h.Name, l.Address, on, l.Iface)
				break
			}
		}
		if !slices.Contains(links.Add, l) {
			links.Add = append(links.Add, l)
		}
	}
	for _, l := range udpLinks(m.Directives) {
		want(m.at["ha.cf"], l)
	}
	addressed := map[string][]string{}
	for _, n := range m.Voters() {
		name, addresses := strings.ToLower(n.Name), n.Addresses
		if _, votes := r.Voters[name]; len(addresses) == 0 && !votes && !m.HasLinks() && slices.ContainsFunc(have, func(l hacf.Medium) bool { return l.Kind == hacf.Ucast }) {
			addresses = []string{n.Name}
		}
		for i, address := range addresses {
			used := slices.ContainsFunc(have, func(l hacf.Medium) bool { return r.same(l.Address, address) })
			// Behind NAT a machine is reached at an address of another network, and at none of its own.
			h := r.host(name)
			translated := h != nil && h.InterfaceOf(address) == "" && !slices.ContainsFunc(have, func(l hacf.Medium) bool {
				return r.owner(l.Address) == name && !slices.ContainsFunc(addresses, func(a string) bool { return r.same(a, l.Address) })
			})
			switch owner := r.owner(address); {
			case owner != "" && owner != name:
				p.add(n.Line, "correct the file", "%s is an address of %s, not of %s", address, owner, n.Name)
			case owner == "" && h != nil && !(used && (translated || r.Unstarted)):
				p.add(n.Line, "correct the file, or give the machine that address first", "%s does not have the address %s", n.Name, address)
			}
			l := hacf.Medium{Kind: hacf.Ucast, Address: address, Port: port}
			if len(names) > 0 {
				l.Iface = names[min(i, len(names)-1)]
			}
			addressed[name] = append(addressed[name], address)
			want(n.Line, l)
		}
	}
	for _, l := range have {
		owner := r.owner(l.Address)
		if _, stays := voters[owner]; stays && addressed[owner] == nil && !m.HasLinks() && m.NamesLinks() { // the file leaves its addresses to the cluster
			kept := hacf.Medium{Kind: hacf.Ucast, Address: l.Address, Port: port}
			if len(names) > 0 {
				kept.Iface = names[max(0, slices.Index(names, l.Iface))]
			}
			want(m.at["nodes"], kept)
		}
	}
	if len(links.Add) == 0 && !m.HasLinks() {
		return nil
	}
	links.Replaced = r.replaced(addressed, links.Add)
	for _, l := range have {
		_, stays := voters[r.owner(l.Address)]
		stays = stays || slices.Contains(links.Replaced, l.Address)
		governed := l.Kind == hacf.Bcast && m.namesLines() || l.Kind == hacf.Ucast && m.NamesLinks() &&
			(stays || slices.ContainsFunc(links.Add, func(w hacf.Medium) bool { return r.same(w.Address, l.Address) }))
		wanted := slices.ContainsFunc(links.Add, func(w hacf.Medium) bool { return adminapi.Fits(w, l) })
		if governed && !wanted && !slices.Contains(links.Drop, l) {
			links.Drop = append(links.Drop, l)
		}
	}
	return links
}

// replaced returns the former addresses of voters that still have a line. An address that is nobody's may also be that
// of a removed node, whose line must stay. So it counts only if a host has just as many of those as it lacks of its voters.
func (r Running) replaced(addressed map[string][]string, wanted []hacf.Medium) (former []string) {
	for _, h := range r.Hosts {
		links := udpLinks(h.Lines)
		var stray []string
		for _, l := range links {
			if l.Kind == hacf.Ucast && r.owner(l.Address) == "" && !slices.ContainsFunc(wanted, func(w hacf.Medium) bool { return r.same(w.Address, l.Address) }) {
				stray = append(stray, l.Address)
			}
		}
		lacks := 0
		for name, addresses := range addressed {
			if _, votes := r.Voters[name]; votes && name != h.Name && !slices.ContainsFunc(links, func(l hacf.Medium) bool {
				return l.Kind == hacf.Bcast || r.owner(l.Address) == name || slices.ContainsFunc(addresses, func(a string) bool { return r.same(a, l.Address) })
			}) {
				lacks += len(addresses)
			}
		}
		for _, address := range stray {
			if (len(stray) == lacks || slices.Contains(r.Replaced, address)) && !slices.Contains(former, address) {
				former = append(former, address)
			}
		}
	}
	return former
}
