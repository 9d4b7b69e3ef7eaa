package edit

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/plan"
)

// Index finds the resources and constraints of one document. A single change can afford to search the
// document; work that is done for each resource cannot.
type Index struct {
	root *cib.Element
	// tops and constraints are the children of their sections. A removed constraint leaves nil.
	tops, constraints []*cib.Element
	resources         map[string]indexed
	// tracks has the places in tops of each attribute's Track resources.
	tracks map[string][]int
	// byID, byRsc and byWithRsc have places in constraints, by the attribute of that name.
	byID             map[string]int
	byRsc, byWithRsc map[string][]int
}

// indexed is a resource with the place of the outermost one around it.
type indexed struct {
	element *cib.Element
	top     int
}

// NewIndex reads a document.
func NewIndex(root *cib.Element) *Index {
	x := &Index{root: root, resources: map[string]indexed{}, tracks: map[string][]int{}, byID: map[string]int{}, byRsc: map[string][]int{}, byWithRsc: map[string][]int{}}
	if section := root.Path("configuration", "resources"); section != nil {
		for i, top := range section.Children {
			x.setTop(i, top)
		}
	}
	for _, c := range constraints(root) {
		x.setConstraint(len(x.constraints), c)
	}
	return x
}

// Resource returns the element of a resource, or nil.
func (x *Index) Resource(id string) *cib.Element { return x.resources[id].element }

// outermost returns the group or clone around a resource, or itself; nil if there is no such resource.
func (x *Index) outermost(id string) *cib.Element {
	if r, ok := x.resources[id]; ok {
		return x.tops[r.top]
	}
	return nil
}

// setTop replaces an outermost resource by one with the same members, or appends one.
func (x *Index) setTop(at int, top *cib.Element) {
	if at == len(x.tops) {
		x.tops = append(x.tops, nil)
	}
	x.tops[at] = top
	for _, e := range resourcesIn(top) {
		if first, known := x.resources[e.ID()]; !known || first.top == at {
			x.resources[e.ID()] = indexed{e, at}
		}
	}
	for _, t := range trackersIn(top) {
		x.tracks[attributeOf(t)] = append(x.tracks[attributeOf(t)], at)
	}
}

// setConstraint replaces, appends or, with nil, removes a constraint.
func (x *Index) setConstraint(at int, c *cib.Element) {
	if at == len(x.constraints) {
		x.constraints = append(x.constraints, nil)
	}
	if old := x.constraints[at]; old != nil {
		here := func(i int) bool { return i == at }
		delete(x.byID, old.ID())
		x.byRsc[old.Get("rsc")] = slices.DeleteFunc(x.byRsc[old.Get("rsc")], here)
		x.byWithRsc[old.Get("with-rsc")] = slices.DeleteFunc(x.byWithRsc[old.Get("with-rsc")], here)
	}
	if x.constraints[at] = c; c == nil {
		return
	}
	x.byID[c.ID()] = at
	if id := c.Get("rsc"); id != "" {
		x.byRsc[id] = append(x.byRsc[id], at)
	}
	if id := c.Get("with-rsc"); id != "" {
		x.byWithRsc[id] = append(x.byWithRsc[id], at)
	}
}

// pickAt returns the elements at some places, each once and in the order of the document.
func pickAt(list []*cib.Element, places []int) (out []*cib.Element) {
	for _, at := range slices.Compact(slices.Sorted(slices.Values(places))) {
		out = append(out, list[at])
	}
	return out
}

// placing returns the locations and colocations of some resources.
func (x *Index) placing(resources []*cib.Element) []*cib.Element {
	var places []int
	for _, e := range resources {
		places = append(places, x.byRsc[e.ID()]...)
	}
	return pickAt(x.constraints, places)
}

// withFollowers adds the resources that must run with some others. Their preferences draw those along.
func (x *Index) withFollowers(parts []*cib.Element) []*cib.Element {
	for i := 0; i < len(parts); i++ {
		for _, c := range pickAt(x.constraints, x.byWithRsc[parts[i].ID()]) {
			score, _ := cib.ParseScore(c.Get("score")) // what is no score is not mandatory
			if e := x.Resource(c.Get("rsc")); e != nil && score >= int(pengine.Infinity) && !slices.Contains(parts, e) {
				parts = append(parts, resourcesIn(e)...)
			}
		}
	}
	return parts
}

// excerpt returns the document with only what a setting of one resource can concern: its group or clone,
// their locations, colocations and checks, and the other resources that the setting names.
func (x *Index) excerpt(id string, others ...string) *cib.Element {
	own := x.placing(resourcesIn(x.outermost(id)))
	var places []int
	others = append(slices.Clip(others), id)
	for _, c := range own {
		if name := plan.Needed(c); name != "" {
			others, places = append(others, name), append(places, x.tracks[name]...)
		}
	}
	for _, id := range others {
		if r, ok := x.resources[id]; ok {
			places = append(places, r.top)
		}
	}
	return x.document(pickAt(x.tops, places), own)
}

// document returns the indexed one with these resources and constraints.
func (x *Index) document(tops, constraints []*cib.Element) *cib.Element {
	old := x.root.First("configuration")
	config := old
	for name, children := range map[string][]*cib.Element{"resources": tops, "constraints": constraints} {
		if section := config.First(name); section != nil {
			config = config.WithReplaced(section, section.WithChildren(children...))
		}
	}
	return x.root.WithReplaced(old, config)
}
