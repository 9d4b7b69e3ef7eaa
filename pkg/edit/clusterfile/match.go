package clusterfile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
)

// matcher tells whether two elements mean the same. It holds the ids that something refers to.
type matcher map[string]bool

func newMatcher(roots ...*cib.Element) matcher {
	m := matcher{}
	for _, root := range roots {
		root.First("configuration").Walk(func(e *cib.Element) bool {
			m[e.Get("id-ref")], m[e.Get("reference")] = true, true
			if e.Name == "obj_ref" {
				m[e.ID()] = true
			}
			return true
		})
	}
	delete(m, "")
	return m
}

// anonymous reports whether the id of an element means nothing.
func (m matcher) anonymous(e *cib.Element) bool {
	switch e.Name {
	case "nvpair", "op", "operations", "instance_attributes", "meta_attributes", "utilization":
		return !m[e.ID()]
	}
	return false
}

// vacant reports whether an element might as well be absent.
func (m matcher) vacant(e *cib.Element) bool {
	container := isSet(e.Name) || e.Name == "operations" || slices.Contains(sections, e.Name)
	return e.Name == cib.CommentName || container && !m[e.ID()] && e.Get("id-ref") == "" && !slices.ContainsFunc(e.Children, func(c *cib.Element) bool { return !m.vacant(c) })
}

// plain reports whether a set is nothing but its names and values.
func (m matcher) plain(set *cib.Element) bool {
	_, simple := m.valuesOf(set)
	return simple && m.anonymous(set) && len(set.Attrs) == 1 && set.ID() != "" && set.First("rule") == nil
}

// unordered reports whether the cluster keeps its own order of an element's children.
func unordered(e *cib.Element) bool {
	return e.Name == "configuration" || slices.Contains(sections, e.Name) && !strings.HasSuffix(e.Name, "_defaults")
}

// joined returns the children that count, with the plain sets of one tag as one set.
func (m matcher) joined(e *cib.Element) []*cib.Element {
	children := slices.DeleteFunc(slices.Clone(e.Children), m.vacant)
	for _, tag := range []string{"instance_attributes", "meta_attributes", "utilization"} {
		sets := e.WithChildren(children...).All(tag)
		if len(sets) < 2 || slices.ContainsFunc(sets, func(s *cib.Element) bool { return !m.plain(s) }) {
			continue
		}
		var all []*cib.Element
		for _, s := range sets {
			all = append(all, s.Children...)
		}
		if one := sets[0].WithChildren(all...); m.plain(one) {
			children = append(slices.DeleteFunc(children, func(c *cib.Element) bool { return c.Name == tag }), one)
		}
	}
	return children
}

// once reports whether an element is an operation that does not recur.
func once(e *cib.Element) bool {
	return e.Name == "op" && (e.Get("interval") == "0" || e.Get("interval") == "0s")
}

// meaning is equal for two elements that differ only in anonymous ids, comments, vacant elements
// and an order that decides nothing.
func (m matcher) meaning(e *cib.Element) string {
	if e == nil || m.vacant(e) {
		return ""
	}
	var parts []string
	for _, a := range e.Attrs {
		if (a.Name != "id" || !m.anonymous(e)) && (a.Name != "interval" || !once(e)) {
			parts = append(parts, a.Name+"="+counted(a.Value))
		}
	}
	slices.Sort(parts)
	children := m.joined(e)
	slices.SortStableFunc(children, func(a, b *cib.Element) int {
		switch {
		case a.Name != b.Name:
			return cmp.Compare(a.Name, b.Name)
		case unordered(e):
			return cmp.Compare(a.ID(), b.ID())
		case a.Name == "op": // only the order of the recurring ones shows in a transition
			rank := func(op *cib.Element) string {
				if once(op) {
					return op.Get("name")
				}
				return ""
			}
			return cmp.Compare(rank(a), rank(b))
		case a.Name == "nvpair" && a.Get("id-ref")+b.Get("id-ref") == "":
			return cmp.Compare(a.Get("name"), b.Get("name"))
		}
		return 0
	})
	for _, c := range children {
		parts = append(parts, m.meaning(c))
	}
	return "<" + e.Name + " " + counted(e.Text) + " " + strings.Join(parts, " ") + ">"
}

// counted puts the length before a text, so that no text can pass for what follows it.
func counted(s string) string { return strconv.Itoa(len(s)) + ":" + s }

// role is what an element has in common with its counterpart in another version of its parent.
func (m matcher) role(e *cib.Element) string {
	if m.anonymous(e) {
		return e.Name + " " + e.Get("name") + " " + e.Get("role") + " " + e.Get("id-ref")
	}
	return e.Name + " " + e.ID()
}

// adopt returns e with the ids and the order of old, and old itself if it means the same. So a
// change touches only what differs.
func (m matcher) adopt(old, e *cib.Element) *cib.Element {
	switch {
	case old == nil:
		return e
	case m.meaning(old) == m.meaning(e):
		return old
	case m.anonymous(e) && old.ID() != "" && e.ID() != "":
		e = e.WithAttr("id", old.ID())
	}
	// Elements of one role pair up by id if they can, and else in order.
	candidates, partners := map[string][]int{}, make([]int, len(e.Children))
	for i, c := range old.Children {
		candidates[m.role(c)] = append(candidates[m.role(c)], i)
	}
	for _, exact := range []bool{true, false} {
		for i, c := range e.Children {
			list := candidates[m.role(c)]
			if j := slices.IndexFunc(list, func(j int) bool { return !exact || old.Children[j].ID() == c.ID() }); j >= 0 && partners[i] == 0 {
				partners[i] = list[j] + 1 // 0 is none
				candidates[m.role(c)] = slices.Delete(list, j, j+1)
			}
		}
	}
	children, place := slices.Clone(e.Children), map[*cib.Element]int{}
	for i, j := range partners {
		if j > 0 {
			children[i] = m.adopt(old.Children[j-1], children[i])
		}
		place[children[i]] = cmp.Or(j, len(old.Children)+1)
	}
	if unordered(e) || isSet(e.Name) && e.First("rule") == nil {
		for i, c := range old.Children {
			if m.vacant(c) && !slices.Contains(partners, i+1) {
				children, place[c] = append(children, c), i+1
			}
		}
		slices.SortStableFunc(children, func(a, b *cib.Element) int { return cmp.Compare(place[a], place[b]) })
	}
	return e.WithChildren(children...)
}

// uniqueIDs renames the anonymous elements whose id another element has.
func (m matcher) uniqueIDs(conf *cib.Element) *cib.Element {
	taken, all := map[string]bool{}, map[string]bool{}
	conf.Walk(func(e *cib.Element) bool {
		all[e.ID()], taken[e.ID()] = true, taken[e.ID()] || !m.anonymous(e)
		return true
	})
	return mapTree(conf, func(e *cib.Element) *cib.Element {
		id := e.ID()
		if id == "" || !m.anonymous(e) {
			return e
		}
		for n := 2; taken[id] || id != e.ID() && all[id]; n++ {
			id = fmt.Sprintf("%s-%d", e.ID(), n)
		}
		taken[id] = true
		return e.WithAttr("id", id)
	})
}

// mapTree applies f to every element, parents first. Unchanged elements keep their identity.
func mapTree(e *cib.Element, f func(*cib.Element) *cib.Element) *cib.Element {
	return mapChildren(f(e), func(c *cib.Element) *cib.Element { return mapTree(c, f) })
}

// mapChildren returns e itself if f changes no child.
func mapChildren(e *cib.Element, f func(*cib.Element) *cib.Element) *cib.Element {
	out := e
	for i, c := range e.Children {
		if changed := f(c); changed != c {
			if out == e {
				out = e.WithChildren(slices.Clone(e.Children)...)
			}
			out.Children[i] = changed // not published yet
		}
	}
	return out
}
