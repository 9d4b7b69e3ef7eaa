package clusterfile

import (
	"strings"

	"github.com/quorate/quorate/pkg/edit"
)

// Member is a node or an arbiter. Without Addresses its name is resolved, unless [Membership.HasLinks].
type Member struct {
	Name      string
	Addresses []string
	Line      int
}

// Membership is the part of the file that lives in ha.cf and authkeys, and not in the CIB.
type Membership struct {
	Nodes []Member
	// Arbiter is nil without one.
	Arbiter   *Member
	Interface string
	Timers    []edit.Pair
	// Directives are further lines of ha.cf.
	Directives []string
	// Key is a reference to the cluster's key; see [ReadReference].
	Key string

	// at has the lines of the keys that a file has, such as "timers.deadtime"; directiveLines those of Directives.
	at             map[string]int
	directiveLines []int
}

// memberOf reads NAME or NAME=ADDRESS.
func memberOf(word string) Member {
	name, address, given := strings.Cut(word, "=")
	if !given {
		return Member{Name: name}
	}
	return Member{Name: name, Addresses: text(address).names()}
}

// Membership returns that part of the file.
func (f *File) Membership() Membership {
	top := f.top
	m := Membership{Interface: top.get("interface").str(), Timers: pairsOf(top.get("timers")), Directives: top.get("ha.cf").strings(), Key: top.get("authkey").str()}
	m.at = map[string]int{}
	for _, key := range top.all() {
		m.at[key.name] = key.line
	}
	for _, key := range top.get("timers").all() {
		m.at["timers."+key.name] = key.line
	}
	for _, item := range top.get("ha.cf").list() {
		m.directiveLines = append(m.directiveLines, item.line)
	}
	for _, item := range top.get("nodes").list() {
		member := memberOf(item.text)
		member.Line = item.line
		m.Nodes = append(m.Nodes, member)
	}
	for _, n := range top.get("nodes").all() {
		m.Nodes = append(m.Nodes, Member{n.name, append(n.names(), n.get("address").names()...), n.line})
	}
	if v := top.get("arbiter"); v != nil {
		m.Arbiter = new(memberOf(v.text))
		m.Arbiter.Line = v.line
	}
	return m
}

// Line returns the line of a key, given by its path, or 0.
func (f *File) Line(path ...string) (line int) {
	v := f.top
	for _, name := range path {
		for _, x := range v.all() {
			if x.name == name {
				line = x.line
			}
		}
		v = v.get(name)
	}
	return line
}

// addTo writes all but the nodes, which also have attributes.
func (m Membership) addTo(top *value) {
	if a := m.Arbiter; a != nil {
		top.setText("arbiter", strings.TrimSuffix(a.Name+"="+strings.Join(a.Addresses, ","), "="))
	}
	lines := &value{kind: kindList}
	for _, line := range m.Directives {
		lines.items = append(lines.items, text(line))
	}
	top.setText("interface", m.Interface).set("timers", pairsValue(m.Timers)).set("ha.cf", lines).setText("authkey", m.Key)
}
