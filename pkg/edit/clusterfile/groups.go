package clusterfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/config/diag"
)

// inStartOrder tells the entries their groups, and puts the members of each together in the order in which they start.
func (b *builder) inStartOrder(entries []entry) (out []entry) {
	order := b.listedMembers(entries)
	members := map[string][]entry{}
	for _, e := range entries {
		if e.group != "" {
			members[e.group] = append(members[e.group], e)
		}
	}
	for _, e := range entries {
		list := members[e.group]
		switch names, listed := order[e.group]; {
		case e.group == "":
			out = append(out, e)
		case listed:
			slices.SortStableFunc(list, func(x, y entry) int { return rank(names, x.name) - rank(names, y.name) })
		case len(list) > 1:
			b.keepOrder(e.group, list)
		}
		out = append(out, list...)
		delete(members, e.group)
	}
	return out
}

// rank is the place of a name in a list, in which all others come last.
func rank(names []string, name string) int {
	if i := slices.Index(names, name); i >= 0 {
		return i
	}
	return len(names)
}

// listedMembers returns what the key members says of each group, and sets the group of every entry.
func (b *builder) listedMembers(entries []entry) map[string][]string {
	order, primitives := map[string][]string{}, map[string]*entry{}
	for i, e := range entries {
		if e.get("agent") != nil && e.get("element") == nil {
			entries[i].group, primitives[e.name] = e.get("group").str(), &entries[i]
		}
	}
	for _, g := range entries {
		v := g.get("members")
		if v == nil || g.get("element") != nil {
			continue
		}
		if g.get("agent") != nil {
			b.add(v.line, "give the group an entry of its own, without an agent", "%s has an agent, and only a group has members", g.name)
			continue
		}
		if len(v.names()) == 0 {
			b.add(v.line, "name them, or leave the group out", "the group %s has no members", g.name)
		}
		for _, name := range v.names() {
			switch e := primitives[name]; {
			case e == nil:
				b.add(v.line, "give it an entry with an agent, or take it out of the list", "the member %q of %s is not defined", name, g.name)
			case slices.Contains(order[g.name], name):
				b.add(v.line, "keep one", "%s is twice among the members of %s", name, g.name)
			case e.group != "" && e.group != g.name:
				b.add(v.line, "keep it in one", "%s is in two groups, %s and %s", name, e.group, g.name)
			default:
				e.group, order[g.name] = g.name, append(order[g.name], name)
			}
		}
	}
	for _, e := range entries {
		if names, listed := order[e.group]; listed && !slices.Contains(names, e.name) {
			b.add(e.get("group").line, "add it there, in the place where it is to start", "%s is not among the members of %s", e.name, e.group)
		}
	}
	return order
}

// keepOrder sorts the members of a group that lists none as the cluster has them. One more can only
// join at the end, unless it might be a renamed member.
func (b *builder) keepOrder(group string, list []entry) {
	var known, names []string
	if old := b.known.Resource(group); old != nil && old.Name == "group" {
		for _, p := range old.All("primitive") {
			known = append(known, p.ID())
		}
	}
	slices.SortStableFunc(list, func(x, y entry) int { return x.line - y.line })
	added := 0
	for _, e := range list {
		if names = append(names, e.name); !slices.Contains(known, e.name) {
			added++
		}
	}
	line := list[0].get("group").line
	slices.SortFunc(list, func(x, y entry) int {
		return cmp.Or(rank(known, x.name)-rank(known, y.name), strings.Compare(x.name, y.name))
	})
	members := "members: [" + strings.Join(names, ", ") + "]"
	remedy := fmt.Sprintf("add this line under resources, with the members in the order in which they start: %s: {%s}", group, members)
	if b.top.get("resources").get(group) != nil {
		remedy = fmt.Sprintf("add this line under %s, with the members in the order in which they start: %s", group, members)
	}
	switch {
	case added == 0:
	case added == 1 && len(list) == len(known)+1:
		b.Notes = append(b.Notes, fmt.Sprintf("%s starts last in %s. For another order, %s", list[len(known)].name, group, remedy))
	case b.offline:
		b.Warnings = append(b.Warnings, diag.New(b.file, line, diag.Warning, remedy, "the file gives the group "+group+" no order, so only a cluster that has the group accepts it"))
	default:
		b.add(line, remedy, "the file gives the group %s no order", group)
	}
}
