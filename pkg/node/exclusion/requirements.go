package exclusion

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// Requirements returns, by primitive, the primitives that must be active while it
// is: those before it in its ordered group, and those that an ordering of starts or
// promotions names. A stop of everything goes the other way round. Names are
// those of the configuration, without the number of an instance; rules are not
// evaluated.
func Requirements(root *cib.Element) map[string][]string {
	r := newRequirements(root)
	for _, o := range root.Path("configuration", "constraints").All("rsc_order") {
		if oneWay(o) {
			continue
		}
		if sets := o.All("resource_set"); len(sets) > 0 {
			r.sets(sets)
			continue
		}
		r.need(r.members[o.Get("then")], r.members[o.Get("first")])
	}
	return r.out
}

type requirements struct {
	out map[string][]string
	// members are the primitives that a name stands for.
	members map[string][]string
}

func newRequirements(root *cib.Element) *requirements {
	r := &requirements{out: map[string][]string{}, members: map[string][]string{}}
	r.unpack(root.Path("configuration", "resources"))
	for _, tag := range root.Path("configuration", "tags").All("tag") {
		for _, ref := range tag.All("obj_ref") {
			r.members[tag.ID()] = append(r.members[tag.ID()], r.members[ref.ID()]...)
		}
	}
	return r
}

// unpack reads groups and clones; it returns the primitives of an element.
func (r *requirements) unpack(e *cib.Element) (all []string) {
	if e == nil {
		return nil
	}
	chained := e.Name == "group" && !unordered(e)
	for _, c := range e.Children {
		var in []string
		switch c.Name {
		case "primitive":
			in = []string{c.ID()}
			if template := c.Get("template"); template != "" { // a constraint on a template is one on its primitives
				r.members[template] = append(r.members[template], c.ID())
			}
		case "group", "clone", "master", "bundle":
			in = r.unpack(c)
		default:
			continue
		}
		r.members[c.ID()] = in
		if chained && len(all) > 0 {
			r.need(in, all[len(all)-1:])
		}
		all = append(all, in...)
	}
	return all
}

// unordered reports whether a group has ordered=false, and no rule or second value puts that in doubt.
func unordered(group *cib.Element) (off bool) {
	for _, set := range group.All("meta_attributes") {
		for _, nv := range set.All("nvpair") {
			if nv.Get("name") == "ordered" {
				if off = no(nv.Get("value")) && set.First("rule") == nil; !off {
					return false
				}
			}
		}
	}
	return off
}

func (r *requirements) need(users, used []string) {
	for _, u := range users {
		for _, v := range used {
			if u != v && !slices.Contains(r.out[u], v) {
				r.out[u] = append(r.out[u], v)
			}
		}
	}
}

// sets takes the sets of one ordering in: each needs the one before it, and what
// stands in a sequential one what stands before it there.
func (r *requirements) sets(sets []*cib.Element) {
	var before []string
	for _, set := range sets {
		var all, last []string
		if oneWay(set) {
			before = nil
			continue
		}
		for _, ref := range set.All("resource_ref") {
			in := r.members[ref.ID()]
			r.need(in, before)
			if !no(set.Get("sequential")) {
				r.need(in, last)
			}
			all, last = append(all, in...), in
		}
		before = all
	}
}

// oneWay tells an ordering that says nothing about stops: it is not symmetrical,
// or it orders stops or demotions itself.
func oneWay(o *cib.Element) bool {
	for _, a := range []string{"first-action", "action"} {
		if v := o.Get(a); v == "stop" || v == "demote" {
			return true
		}
	}
	return no(o.Get("symmetrical")) || o.Get("kind") == "Serialize"
}

func no(s string) bool { b, err := cib.ParseBool(s); return err == nil && !b }
