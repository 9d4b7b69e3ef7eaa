package lvsimport

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/lvs"
)

// A file that has a group or a service in common with an earlier import is a new version of that
// import's file. What stays keeps its name and its place, so that it does not restart.

// earlier is what an earlier import of the file has made.
type earlier struct {
	// origin marks all of it, and tells it from the imports of other files. It is a new one if there is none.
	origin string
	// groups has the former element of each group of the plan that had one, and gone those that the plan lacks.
	groups map[*Group]*cib.Element
	gone   []*cib.Element
	// services are names.
	services map[string]bool
}

// originMeta is to a group what the setting origin is to a service.
const originMeta = "import.origin"

func originOf(group *cib.Element) string { return edit.Value(group, "meta_attributes", originMeta) }

var memberSuffix = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^-(ip|route|role)\d+(-\d+)?$`) })

// isImported reports whether a member of a group has come from an import, which names it after the group.
func isImported(group, member *cib.Element) bool {
	suffix, ok := strings.CutPrefix(member.ID(), group.ID())
	return ok && member.Get("provider") == "quorate" && memberSuffix().MatchString(suffix)
}

// addedTo returns the members that the administrator has put into an imported group.
func addedTo(group *cib.Element) []*cib.Element {
	return slices.DeleteFunc(group.All("primitive"), func(m *cib.Element) bool { return isImported(group, m) })
}

// memberFor returns the place of the imported member that has an address, or -1.
func memberFor(group *cib.Element, a Address) int {
	return slices.IndexFunc(group.All("primitive"), func(m *cib.Element) bool {
		ip, _ := netip.ParseAddr(edit.Value(m, "instance_attributes", "ip")) // a route has none
		return isImported(group, m) && Address{Prefix: netip.PrefixFrom(ip, 0), NIC: edit.Value(m, "instance_attributes", "nic")}.identity() == a.identity()
	})
}

func (p *Plan) earlier(root *cib.Element) earlier {
	was := earlier{groups: map[*Group]*cib.Element{}, services: map[string]bool{}}
	rest := slices.DeleteFunc(root.Path("configuration", "resources").All("group"), func(e *cib.Element) bool { return len(addedTo(e)) == len(e.All("primitive")) })
	sameName := func(g *Group, e *cib.Element) bool { return e.ID() == g.Name }
	sameAddress := func(g *Group, e *cib.Element) bool {
		return slices.ContainsFunc(g.Addresses, func(a Address) bool { return memberFor(e, a) >= 0 })
	}
	for _, same := range []func(*Group, *cib.Element) bool{sameAddress, sameName} {
		for _, g := range p.Groups {
			if i := slices.IndexFunc(rest, func(e *cib.Element) bool { return same(g, e) }); i >= 0 && was.groups[g] == nil {
				was.groups[g] = rest[i]
				rest = slices.Delete(rest, i, i+1)
			}
		}
	}
	for _, g := range p.Groups {
		was.origin = cmp.Or(was.origin, originOf(was.groups[g]))
	}
	stored, taken := lvs.Stored(root), map[string]bool{}
	for _, s := range p.Services {
		if old := stored.Find(s.Name); old != nil && old.Get("address") == s.Get("address") {
			was.services[s.Name], was.origin = true, cmp.Or(was.origin, old.Get("origin"))
		}
	}
	for _, e := range rest {
		if taken[originOf(e)] = true; was.origin != "" && originOf(e) == was.origin && len(addedTo(e)) == 0 {
			was.gone = append(was.gone, e)
		}
	}
	for _, s := range stored.Services {
		if taken[s.Get("origin")] = true; was.origin != "" && s.Get("origin") == was.origin {
			was.services[s.Name] = true
		}
	}
	if was.origin == "" {
		was.origin = p.Origin
		for n := 2; taken[was.origin]; n++ {
			was.origin = fmt.Sprintf("%s-%d", p.Origin, n)
		}
	}
	return was
}

// Repeats reports whether root has an earlier import of the file, which [Plan.Apply] replaces.
func (p *Plan) Repeats(root *cib.Element) bool {
	was := p.earlier(root)
	return len(was.groups)+len(was.services) > 0
}

// removeGroups takes the earlier groups out. Those that return keep their checks and the administrator's constraints.
func (was earlier) removeGroups(root *cib.Element) (_ *cib.Element, err error) {
	for _, old := range was.gone {
		c, err := edit.Request{Do: edit.Remove, Resource: old.ID()}.Change(context.Background(), root, nil, time.Time{})
		if err != nil {
			return nil, err
		}
		root = c.Want
	}
	for _, old := range was.groups {
		id := old.ID()
		if root, err = set(root, id, edit.Definition{Failback: new("")}); err != nil {
			return nil, err
		}
		e := lvs.NewEditor(root)
		e.Resources = without(e.Resources, func(x *cib.Element) bool { return x.ID() == id })
		e.Constraints = without(e.Constraints, func(x *cib.Element) bool {
			return x.Get("rsc") == id && (x.ID() == id+"-prefer" || strings.HasPrefix(x.ID(), id+"-track-"))
		})
		root = e.Root()
	}
	if len(was.groups) == 0 {
		return root, nil
	}
	e := lvs.NewEditor(root)
	e.Resources = without(e.Resources, func(clone *cib.Element) bool {
		t := clone.First("primitive")
		return clone.Name == "clone" && t.Get("type") == "Track" && strings.HasPrefix(t.ID(), "track-") && edit.Value(clone, "meta_attributes", "requires") == "nothing" &&
			root.First("configuration").Walk(func(x *cib.Element) bool { return x.Get("attribute") != t.ID() })
	})
	return e.Root(), nil
}

func without(parent *cib.Element, drop func(*cib.Element) bool) *cib.Element {
	return parent.WithChildren(slices.DeleteFunc(slices.Clone(parent.Children), drop)...)
}

// inFormerOrder sorts the resources and constraints of want as live has them, and the new ones after those.
func inFormerOrder(live, want *cib.Element) *cib.Element {
	sorted := func(old, section *cib.Element) *cib.Element {
		place := map[string]int{}
		for i, e := range old.Children {
			place[e.ID()] = i - len(old.Children)
		}
		return section.WithChildren(slices.SortedStableFunc(slices.Values(section.Children), func(a, b *cib.Element) int { return place[a.ID()] - place[b.ID()] })...)
	}
	old, e := lvs.NewEditor(live), lvs.NewEditor(want)
	e.Resources, e.Constraints = sorted(old.Resources, e.Resources), sorted(old.Constraints, e.Constraints)
	return e.Root()
}
