package clusterfile

import (
	"slices"
	"sync"

	"github.com/quorate/quorate/cib"
)

// place is where an element stands, in terms that two versions of a configuration have in common.
type place struct {
	ownerTag, ownerID string
	// set is the tag of the set around it, and rule the id of that set's rule.
	set, rule string
	tag, name string
}

// slot is an attribute of an element.
type slot struct {
	place
	// owner is the nearest element with an id that means something.
	element, owner *cib.Element
	attribute      string
}

// mapElements applies f to every element of the configuration, parents first. f must keep the
// children. Unchanged elements keep their identity.
func mapElements(root *cib.Element, f func(at slot) *cib.Element) *cib.Element {
	var visit func(e *cib.Element, at slot) *cib.Element
	visit = func(e *cib.Element, at slot) *cib.Element {
		if isSet(e.Name) {
			at.set, at.rule = e.Name, e.First("rule").ID()
		} else if !(matcher{}).anonymous(e) {
			at.owner, at.ownerTag, at.ownerID = e, e.Name, e.ID()
		}
		at.element, at.tag, at.name = e, e.Name, e.Get("name")
		return mapChildren(f(at), func(c *cib.Element) *cib.Element { return visit(c, at) })
	}
	conf := root.First("configuration")
	return root.WithReplaced(conf, visit(conf, slot{}))
}

// mapValues applies f to every attribute but ids.
func mapValues(root *cib.Element, f func(at slot, value string) string) *cib.Element {
	return mapElements(root, func(at slot) *cib.Element {
		out := at.element
		for _, a := range at.element.Attrs {
			if at.attribute = a.Name; a.Name != "id" {
				out = out.WithAttr(a.Name, f(at, a.Value))
			}
		}
		return out
	})
}

// version is a configuration whose values can be found by their slots in another version. It is indexed at the first question.
type version func() map[place][]*cib.Element

func versionOf(root *cib.Element) version {
	return sync.OnceValue(func() map[place][]*cib.Element {
		places := map[place][]*cib.Element{}
		mapElements(root, func(at slot) *cib.Element {
			places[at.place] = append(places[at.place], at.element)
			return at.element
		})
		return places
	})
}

// having returns the elements that have the slot. Only their order tells them apart.
func (v version) having(at slot) []*cib.Element {
	return slices.DeleteFunc(slices.Clone(v()[at.place]), func(e *cib.Element) bool {
		_, has := e.Lookup(at.attribute)
		return !has
	})
}

// counterpart returns what v has in a slot of from.
func (v version) counterpart(at slot, from version) (value string, has bool) {
	if list := v.having(at); len(list) > 0 {
		if i := slices.Index(from.having(at), at.element); i < len(list) {
			return list[i].Lookup(at.attribute)
		}
	}
	return "", false
}
