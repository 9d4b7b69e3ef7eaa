package clusterfile

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/edit"
)

// isSet reports whether a tag holds names and values.
func isSet(tag string) bool {
	return tag == "instance_attributes" || tag == "meta_attributes" || tag == "utilization" || tag == "cluster_property_set"
}

// withoutID are the tags that the schema allows no id for, or needs none for.
var withoutID = []string{"operations", "lifetime", "select", "select_nodes", "select_fencing", "select_resources", "select_attributes", "docker", "podman", "rkt", "network", "storage", "description"}

// newSet returns a set of attributes.
func newSet(tag, id string, list []field) *cib.Element {
	return withValues(cib.New(tag, "id", id), list)
}

func withValues(set *cib.Element, list []field) *cib.Element {
	for _, f := range list {
		set = set.WithChild(cib.New("nvpair", "id", cib.AsID(set.ID()+"-"+f.name), "name", f.name, "value", f.text))
	}
	return set
}

// element builds the general form. An element that needs an id and has none gets id.
func (b *builder) element(v *value, id string) *cib.Element {
	e := cib.New(v.get("element").str())
	if !cib.ValidName(e.Name) {
		b.add(v.line, "write a tag of the CIB, such as rsc_location", "%q cannot be an element", e.Name)
	}
	switch {
	case v.get("id") != nil:
		id = v.get("id").text
		fallthrough
	case v.get("id-ref") == nil && !slices.Contains(withoutID, e.Name):
		e = e.WithAttr("id", id)
	}
	if _, known := b.lines[id]; !known {
		b.lines[id] = v.line
	}
	for _, f := range v.fields {
		switch f.name {
		case "element", "id", "values", "contains":
		case "text":
			e = e.WithChild(&cib.Element{Name: cib.TextName, Text: f.text})
		default:
			if !cib.ValidName(f.name) {
				b.add(f.line, "names and values of a set go under values", "%q cannot be an attribute", f.name)
			}
			e = e.WithAttr(f.name, f.text)
		}
	}
	e = e.WithChildren(append(e.Children, b.elements(v.get("contains"), id)...)...)
	b.noteLines(id, v.get("values"))
	return withValues(e, v.get("values").all())
}

func (b *builder) elements(list *value, parent string) (out []*cib.Element) {
	count := map[string]int{}
	for _, item := range list.list() {
		id := cib.AsID(parent + "-" + item.get("element").str())
		if count[id]++; count[id] > 1 {
			id = fmt.Sprintf("%s-%d", id, count[id])
		}
		out = append(out, b.element(item, id))
	}
	return out
}

// general writes an element in the general form, without the ids that mean nothing.
func (m matcher) general(e *cib.Element) *value {
	v := flow().setText("element", e.Name)
	for _, a := range e.Attrs {
		if a.Name != "id" || !m.anonymous(e) {
			v.set(a.Name, text(a.Value))
		}
	}
	values, simple := m.valuesOf(e)
	inner := &value{kind: kindList}
	for _, c := range e.Children {
		switch {
		case c.Name == cib.TextName:
			v.set("text", text(c.Text))
		case c.IsElement() && (c.Name != "nvpair" || !simple) && !m.vacant(c):
			inner.items = append(inner.items, m.general(c))
		}
	}
	v.flow = len(inner.items) == 0
	if v.set("contains", inner); simple {
		v.set("values", pairsValue(values))
	}
	return v
}

// valuesOf returns the pairs of a set; simple is false if one has more than a name and a value of its own.
func (m matcher) valuesOf(set *cib.Element) (list []edit.Pair, simple bool) {
	seen := map[string]bool{}
	for _, p := range set.All("nvpair") {
		name := p.Get("name")
		if _, ok := p.Lookup("value"); !ok || name == "" || len(p.Attrs) != 3 || !m.anonymous(p) || seen[name] {
			return nil, false
		}
		list, seen[name] = append(list, edit.Pair{Name: name, Value: p.Get("value")}), true
	}
	return list, true
}

func pairsValue(list []edit.Pair) *value {
	v := flow()
	for _, p := range list {
		v.set(p.Name, text(p.Value))
	}
	return v
}

func pairsOf(v *value) (out []edit.Pair) {
	for _, f := range v.all() {
		out = append(out, edit.Pair{Name: f.name, Value: f.text})
	}
	return out
}
