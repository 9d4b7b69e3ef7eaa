package clusterfile

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// CheckMembership finds the mistakes in the part of the file that lives in ha.cf and authkeys.
func (f *File) CheckMembership() []diag.Diagnostic {
	m, p := f.Membership(), &problems{file: f.Name}
	m.checkVoters(p)
	m.checkSettings(p)
	if len(p.list) == 0 { // only now is each value sure to stay in its place in ha.cf
		m.checkWhole(p)
	}
	diag.Sort(p.list)
	return p.list
}

func breaksLine(r rune) bool { return unicode.IsControl(r) && r != '\t' }

func isWord(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) || r == '#' || r == ',' })
}

func (m Membership) checkVoters(p *problems) {
	names, addresses := map[string]Member{}, map[string]Member{}
	voters := m.Voters()
	slices.SortStableFunc(voters, func(a, b Member) int { return a.Line - b.Line }) // the later of two lines is the mistake
	for _, n := range voters {
		_, notAddress := netip.ParseAddr(n.Name)
		switch first, twice := names[strings.ToLower(n.Name)]; {
		case notAddress == nil || !isWord(n.Name) || len(meaning("node "+n.Name).Nodes) != 1:
			p.add(n.Line, "write the name that uname -n prints there", "%q is not the name of a node", n.Name)
		case twice:
			p.add(n.Line, "list each machine once; upper and lower case are the same", "%s is there already, as %s on line %d", n.Name, first.Name, first.Line)
		default:
			names[strings.ToLower(n.Name)] = n
		}
		for _, address := range n.Addresses {
			ip, err := netip.ParseAddr(address)
			switch first, twice := addresses[canonical(address)]; {
			case !isWord(address) || len(meaning(ucastLine(anyInterface, address)).Media) != 1:
				p.add(n.Line, "write an address without prefix length or port, or a host name", "%q is not an address", address)
			case err == nil && (ip.IsUnspecified() || ip.IsMulticast()):
				p.add(n.Line, "write the node's own address", "%s is not the address of one machine", address)
			case twice:
				p.add(n.Line, "give each node its own address", "%s is already the address of %s, on line %d", address, first.Name, first.Line)
			default:
				addresses[canonical(address)] = n
			}
		}
		if count := len(m.interfaces()); count > 1 && len(n.Addresses) > 0 && len(n.Addresses) != count {
			p.add(n.Line, "give one address for each interface, in the same order", "there are %d interfaces, and %s has addresses for %d", count, n.Name, len(n.Addresses))
		}
	}
}

// canonical makes the spellings of one address or host name equal.
func canonical(address string) string {
	if ip, err := netip.ParseAddr(address); err == nil {
		return ip.Unmap().String()
	}
	return strings.ToLower(address)
}

func (m Membership) checkSettings(p *problems) {
	for _, name := range m.interfaces() {
		if !isWord(name) || len(meaning("bcast "+name).Media) != 1 {
			p.add(m.at["interface"], "ip link shows the names; separate several by commas", "%q is not the name of a network interface", name)
		}
	}
	for _, t := range m.Timers {
		if _, ok := hacf.Time(t.Value); !ok || !isWord(t.Value) {
			p.add(m.at["timers."+t.Name], "write seconds, as in 10, or milliseconds, as in 500ms", "%s: %q is not a time above zero", t.Name, t.Value)
		}
	}
	for i, line := range m.Directives {
		switch at, directive := m.directiveLine(i), directiveOf(line); {
		case strings.ContainsFunc(line, breaksLine):
			p.add(at, "write a list, with one line of ha.cf in each item", "a line of ha.cf has a line break or a control character in it")
		case directive == "node":
			p.add(at, "list it under nodes", "a node does not belong under ha.cf")
		case slices.Contains(adminapi.TimerNames, directive):
			p.add(at, "move it under timers", "%s does not belong under ha.cf", directive)
		case adminapi.MayHoldSecret(line):
			p.add(at, "add it to ha.cf on the nodes by hand; apply leaves such lines alone", "this %s line may hold a secret, which must not be in this file", directive)
		case isCRM(line) && !meaning(line).CRM.Enabled():
			p.add(at, "remove the line", "a cluster file needs crm yes")
		}
	}
	if line := m.at["authkey"]; line != 0 && !IsKeyReference(m.Key) {
		p.add(line, "write file:///PATH or env://NAME", "authkey must be a reference, because the key must not be in this file")
	}
}

// IsKeyReference reports whether [ReadReference] takes a text.
func IsKeyReference(s string) bool {
	return isReference(s) && !slices.Contains([]string{inStore, fromFile, fromEnv}, s) && !strings.ContainsFunc(s, breaksLine)
}

// checkWhole asks the reader of ha.cf. What the file leaves to the cluster is made up.
func (m Membership) checkWhole(p *problems) {
	lines := append(m.lines(leftOpen), sourced{text: "bcast " + anyInterface})
	if len(m.Nodes) == 0 {
		lines = append(lines, sourced{text: "node some-node"})
	}
	var b strings.Builder
	for _, l := range lines {
		if len(m.Nodes) > 0 || directiveOf(l.text) != "weight" {
			b.WriteString(l.text)
		}
		b.WriteByte('\n')
	}
	conf, remarks, err := hacf.Parse(strings.NewReader(b.String()), "ha.cf")
	if conf == nil {
		p.add(m.at["ha.cf"], "correct these lines", "%v", err)
		return
	}
	for _, r := range remarks {
		line := 0
		if r.Line > 0 && r.Line <= len(lines) {
			line = lines[r.Line-1].line
		}
		if r.Severity == diag.Error {
			p.add(cmp.Or(line, m.at["ha.cf"], m.at["nodes"]), cmp.Or(r.Remedy, "see docs/ha.cf.md"), "%s", r.Text)
		}
	}
	if _, unfit := adminapi.Timing(conf); err == nil && unfit != nil {
		p.add(m.at["timers"], "try values with quorate timing", "%v", unfit)
	}
}
