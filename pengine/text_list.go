package pengine

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// ListOptions choose what the list of resources shows.
type ListOptions struct {
	// Inactive shows what does not run.
	Inactive bool
	// OnlyInactive leaves out what runs wholly, for a list below one by nodes.
	OnlyInactive bool
	// NoNodes leaves the nodes of primitives out.
	NoNodes bool
	// Brief counts primitives by agent and node.
	Brief bool
	// BriefGroups does so within groups only.
	BriefGroups bool
	// Detail shows each instance of a clone.
	Detail bool
	// Node and Resource tell whether something on a node, and a resource, is
	// wanted, by name and id; nil means everything.
	Node     func(name string) bool
	Resource func(id string) bool
}

// lister writes a list of resources.
type lister struct {
	*scheduler
	w io.Writer
	o ListOptions
}

// ResourceList writes the resources, one item each and without a heading, and
// returns whether there was any.
func (r *Result) ResourceList(w io.Writer, o ListOptions) bool {
	l := &lister{scheduler: r.s, w: w, o: o}
	return l.list()
}

// OneResource writes one resource as the list has it, at the left margin.
func (r *Result) OneResource(w io.Writer, x Resource) {
	var b strings.Builder
	l := &lister{scheduler: r.s, w: &b, o: ListOptions{Inactive: x.r.variant == primitiveVariant}}
	l.resource(x.r, "")
	// What is collective has no heading here, nor have groups in it, and nothing is
	// an item.
	text := b.String()
	if x.r.variant != primitiveVariant {
		_, text, _ = strings.Cut(text, "\n")
	}
	for line := range strings.Lines(text) {
		if line = strings.TrimPrefix(strings.TrimLeft(line, " "), "* "); !strings.HasPrefix(line, "Resource Group: ") {
			fmt.Fprint(w, line)
		}
	}
}

// ResourceXML returns the resources that the options want in the XML form, and whether
// there is a list at all: a bundle of which no part is wanted makes an empty one.
func (r *Result) ResourceXML(o ListOptions) (out []*cib.Element, any bool) {
	l := &lister{scheduler: r.s, o: o}
	for _, x := range l.resources {
		if !x.shownAsXML() || !l.shows(x) {
			continue
		}
		any = true
		if e := l.resourceXML(x, l.keeps); x.bundle == nil || len(e.Children) > 0 {
			out = append(out, e)
		}
	}
	return out, any
}

// keeps tells whether the filters let a part of a collective resource through;
// of an instance of a cloned group that passes, all members do.
func (l *lister) keeps(r *resource) bool {
	if r.parent.isGroup() { // which shows all of it, wherever it runs
		return r.parent.parent != nil || l.o.Resource == nil || l.named(r)
	}
	// A container counts for all that belongs to it.
	at := r
	if rep := r.replica(); rep != nil {
		at = rep.container
	}
	if on := at.location(); l.o.Node != nil && len(on) > 0 && at.active(false) && !slices.ContainsFunc(on, func(n *node) bool { return l.o.Node(n.uname) }) {
		return false
	}
	return l.o.Resource == nil || l.named(r)
}

func (l *lister) list() bool {
	any := l.o.Brief && l.brief(l.wanted(l.resources), "  ", true)
	for _, r := range l.resources {
		if l.lists(r) && l.shows(r) && !(l.o.Brief && r.variant == primitiveVariant) {
			any = l.resource(r, "  ") || any
		}
	}
	return any
}

// lists is listed; details have the connections into containers too.
func (l *lister) lists(r *resource) bool { return r.listed() || l.o.Detail && r.shownAsXML() }

// shows reports whether the options want a resource of the top level.
func (l *lister) shows(r *resource) bool {
	switch {
	case !l.matches(r), !l.o.Inactive && l.inactive(r):
		return false
	case l.o.OnlyInactive && r.variant == primitiveVariant:
		return !r.active(false)
	case l.o.OnlyInactive:
		return !r.active(true)
	}
	return true
}

// matches reports whether the filters let a resource through: itself, what
// contains it or anything in it.
func (l *lister) matches(r *resource) bool {
	if l.o.Node != nil && !l.o.OnlyInactive {
		on := r.places()
		if r.bundle != nil {
			on = r.containerNodes(l.w == nil) // the XML form counts more
		}
		if len(on) == 0 && (!l.o.Inactive && r.variant != primitiveVariant || r.pendingNode != nil) {
			return false
		}
		// What has failed with its guest node is on none any more.
		if len(on) > 0 && r.active(false) && !slices.ContainsFunc(on, func(n *node) bool { return l.o.Node(n.uname) }) {
			return false
		}
	}
	return l.o.Resource == nil || l.named(r)
}

func (l *lister) named(r *resource) bool {
	for p := r; p != nil; p = p.parent {
		if l.itself(p) {
			return true
		}
	}
	return slices.ContainsFunc(r.children, l.below)
}

// itself tells whether the filter names just this resource.
func (l *lister) itself(r *resource) bool { return l.o.Resource(r.id) || l.o.Resource(r.displayName()) }

// below is named without the resources around it.
func (l *lister) below(r *resource) bool {
	if r.bundle != nil {
		for _, rep := range r.bundle.replicas {
			if slices.ContainsFunc(rep.parts(), l.below) {
				return true
			}
		}
	}
	return l.itself(r) || slices.ContainsFunc(r.children, l.below)
}

// NamedWith tells whether a filter names the resource or anything that belongs to
// the same outermost one: with a part of a bundle, all of the bundle.
func (r Resource) NamedWith(named func(id string) bool) bool {
	l := &lister{scheduler: r.s, o: ListOptions{Resource: named}}
	top := r.r
	for top.parent != nil {
		top = top.parent
	}
	return l.below(top)
}

// wanted are those that the filter of resources lets through: counts are never of one
// node.
func (l *lister) wanted(list []*resource) (out []*resource) {
	for _, r := range list {
		if l.o.Resource == nil || l.named(r) {
			out = append(out, r)
		}
	}
	return out
}

// brief counts the primitives of a list by agent and node.
func (l *lister) brief(list []*resource, indent string, top bool) (any bool) {
	type place struct {
		agent string
		n     *node
	}
	active, total := map[place]int{}, map[string]int{}
	for _, r := range list {
		if r.variant != primitiveVariant {
			continue
		}
		a := Resource{l.scheduler, r}.Agent()
		total[a]++
		for _, n := range r.running {
			if r.activeOn(n) {
				active[place{a, n}]++
			}
		}
	}
	for _, a := range slices.Sorted(maps.Keys(total)) {
		of := ""
		if l.o.Inactive || !top {
			of = fmt.Sprintf("/%d", total[a])
		}
		sum := 0
		for _, n := range l.nodes {
			if v := active[place{a, n}]; v > 0 {
				fmt.Fprintf(l.w, "%s* %d%s\t(%s):\tActive %s\n", indent, v, of, a, n.uname)
				sum += v
			}
		}
		if sum == 0 && of != "" {
			fmt.Fprintf(l.w, "%s* 0%s\t(%s):\tActive\n", indent, of, a)
			sum = 1
		}
		any = any || sum > 0
	}
	return any
}
