package clusterfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
)

const byHand = "correct the file, or edit ha.cf and run quorate reload on one node after the other"

// NamesLinks reports whether the file says more about ha.cf than names and timers.
func (m Membership) NamesLinks() bool {
	return m.Interface != "" || m.namesLines() || slices.ContainsFunc(m.Voters(), func(n Member) bool { return len(n.Addresses) > 0 })
}

func (m Membership) namesLines() bool { return len(m.Directives) > 0 || m.at["ha.cf"] != 0 }

// Compare returns how a cluster differs from what the file with that name says, except for the timers.
// Machines may differ from each other, so a difference is an error only if no member agrees with the file.
func (m Membership) Compare(file string, r Running) (ds []diag.Diagnostic) {
	p := &problems{file: file}
	if m.compareVoters(r, p); len(p.list) > 0 {
		return p.list
	}
	m.compareOwners(r, p)
	var differences []diag.Diagnostic
	agreed := false
	for _, h := range r.Hosts {
		own := &problems{file: file}
		m.compareLines(h, own)
		ds = append(ds, m.compareLinks(r, h, own)...)
		agreed = agreed || len(own.list) == 0
		differences = append(differences, own.list...)
	}
	for _, d := range differences {
		if agreed {
			d.Severity = diag.Warning
		}
		ds = append(ds, d)
	}
	ds = append(p.list, ds...)
	diag.Sort(ds)
	return ds
}

func (m Membership) compareVoters(r Running, p *problems) {
	compare := func(key, flag string, want []Member, have []string) {
		if len(want) == 0 {
			return
		}
		for _, n := range want {
			if name := strings.ToLower(n.Name); !slices.Contains(have, name) {
				remedy := "quorate node add " + flag + strings.TrimSuffix(name+"="+strings.Join(n.Addresses, ","), "=")
				if slices.Contains(slices.Concat(r.Nodes, r.Arbiters), name) {
					remedy = "quorate node remove " + name + ", then " + remedy
				}
				p.add(n.Line, "correct the file, or run on a member: "+remedy, "the cluster has no %s %s", strings.TrimSuffix(key, "s"), name)
			}
		}
		for _, name := range have {
			if !slices.ContainsFunc(want, func(n Member) bool { return strings.EqualFold(n.Name, name) }) {
				p.add(m.at[key], "add it to the file, or stop it and run on a member: quorate node remove "+name, "the cluster has the %s %s, which the file lacks", strings.TrimSuffix(key, "s"), name)
			}
		}
	}
	compare("nodes", "", m.Nodes, r.Nodes)
	arbiters := m.Voters()[len(m.Nodes):]
	for _, name := range meaning(m.Directives...).Arbiters {
		arbiters = append(arbiters, Member{Name: name, Line: m.at["ha.cf"]})
	}
	compare("arbiter", "--arbiter ", arbiters, r.Arbiters)
}

// compareOwners finds addresses that are given to the wrong node, and those that only their own node would know.
func (m Membership) compareOwners(r Running, p *problems) {
	for _, n := range m.Voters() {
		for _, address := range n.Addresses {
			used := slices.ContainsFunc(r.Hosts, func(h adminapi.Host) bool {
				return slices.ContainsFunc(udpLinks(h.Lines), func(l hacf.Medium) bool { return l.Kind == hacf.Ucast && r.same(l.Address, address) })
			})
			switch owner := r.owner(address); {
			case owner == "":
			case !strings.EqualFold(owner, n.Name):
				p.add(n.Line, "correct the file", "%s is an address of %s, not of %s", address, owner, n.Name)
			case !used && len(r.Hosts) > 1:
				p.add(n.Line, byHand, "no node sends heartbeats to %s", address)
			}
		}
	}
}

func (m Membership) compareLines(h adminapi.Host, p *problems) {
	if !m.namesLines() {
		return
	}
	want, have := further(m.HACF(leftOpen)), further(h.Lines)
	for _, line := range want {
		if !slices.Contains(have, line) {
			at := m.at["ha.cf"]
			if i := slices.Index(m.Directives, line); i >= 0 {
				at = m.directiveLine(i)
			}
			p.add(at, byHand, "ha.cf on %s lacks %q", h.Name, line)
		}
	}
	for _, line := range have {
		if !slices.Contains(want, line) {
			p.add(m.at["ha.cf"], byHand, "ha.cf on %s has %q, which the file lacks", h.Name, line)
		}
	}
}

// compareLinks returns warnings about links to machines that are not known. They are no
// difference, because the lines of a removed node stay.
func (m Membership) compareLinks(r Running, h adminapi.Host, p *problems) (strays []diag.Diagnostic) {
	lines, have := m.lines(leftOpen), udpLinks(h.Lines)
	want := slices.DeleteFunc(meaning(m.HACF(leftOpen)...).Media, func(l hacf.Medium) bool { return l.Kind != hacf.Ucast && l.Kind != hacf.Bcast })
	fits := func(w, l hacf.Medium) bool {
		return w.Kind == l.Kind && (w.Iface == l.Iface || w.Iface == anyInterface) && (w.Port == l.Port || !m.namesLines()) && (w.Kind == hacf.Bcast || r.same(w.Address, l.Address))
	}
	shown := func(l hacf.Medium) string {
		text := fmt.Sprintf("%q", strings.Replace(linkLine(l), anyInterface, "INTERFACE", 1))
		if l.Port != hacf.DefaultPort {
			text += fmt.Sprint(" on port ", l.Port)
		}
		return text
	}
	for _, w := range want {
		if !slices.ContainsFunc(have, func(l hacf.Medium) bool { return fits(w, l) }) && (w.Kind == hacf.Bcast || r.owner(w.Address) != h.Name) {
			p.add(lines[w.Line-1].line, byHand, "ha.cf on %s lacks %s", h.Name, shown(w))
		}
	}
	voters := m.Voters()
	complete := m.HasLinks() || len(m.Nodes) > 0 && !slices.ContainsFunc(voters, func(n Member) bool { return len(n.Addresses) == 0 })
	port := udpLinks(append(slices.Clone(m.Directives), "bcast "+anyInterface))
	for _, l := range have {
		if slices.ContainsFunc(want, func(w hacf.Medium) bool { return fits(w, l) }) {
			continue
		}
		lacking := func(line int) { p.add(line, byHand, "ha.cf on %s has %s, which the file lacks", h.Name, shown(l)) }
		if l.Kind == hacf.Bcast {
			if m.namesLines() {
				lacking(m.at["ha.cf"])
			}
			continue
		}
		owner := r.owner(l.Address)
		switch i := slices.IndexFunc(voters, func(n Member) bool { return strings.EqualFold(n.Name, owner) }); {
		case i >= 0 && (len(voters[i].Addresses) > 0 || complete):
			lacking(voters[i].Line)
		case complete:
			strays = append(strays, diag.New(p.file, cmp.Or(m.at["nodes"], m.at["ha.cf"]), diag.Warning, "if that is a removed node, delete the line once the machine is erased",
				fmt.Sprintf("ha.cf on %s also has %s", h.Name, shown(l))))
		case m.Interface != "" && !slices.Contains(m.interfaces(), l.Iface):
			lacking(m.at["interface"])
		case m.namesLines() && len(port) > 0 && l.Port != port[len(port)-1].Port:
			p.add(m.at["ha.cf"], byHand, "ha.cf on %s has udpport %d, and the file %d", h.Name, l.Port, port[len(port)-1].Port)
		}
	}
	for _, name := range m.interfaces() {
		if !slices.ContainsFunc(meaning(h.Lines...).Media, func(l hacf.Medium) bool { return l.Iface == name }) {
			p.add(m.at["interface"], byHand, "ha.cf on %s has no link on %s", h.Name, name)
		}
	}
	return strays
}
