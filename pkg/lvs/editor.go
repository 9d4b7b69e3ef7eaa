package lvs

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
)

// Editor changes the resources and constraints of a CIB.
type Editor struct {
	Resources, Constraints *cib.Element
	root                   *cib.Element
}

// NewEditor starts from root.
func NewEditor(root *cib.Element) *Editor {
	conf := root.First("configuration")
	return &Editor{cmp.Or(conf.First("resources"), cib.New("resources")), cmp.Or(conf.First("constraints"), cib.New("constraints")), root}
}

// Root returns the changed CIB.
func (e *Editor) Root() *cib.Element {
	conf := cmp.Or(e.root.First("configuration"), cib.New("configuration"))
	return put(e.root, put(put(conf, e.Resources), e.Constraints))
}

// FreeID returns name, with a number appended if an id or a node has that name.
func (e *Editor) FreeID(name string) string {
	conf, id := e.Root().First("configuration"), name
	for n := 2; !conf.Walk(func(x *cib.Element) bool { return x.ID() != id && x.Get("uname") != id }); n++ {
		id = fmt.Sprintf("%s-%d", name, n)
	}
	return id
}

func child(parent *cib.Element, id string) *cib.Element {
	if parent != nil {
		if i := slices.IndexFunc(parent.Children, func(c *cib.Element) bool { return c.ID() == id }); i >= 0 {
			return parent.Children[i]
		}
	}
	return nil
}

// put replaces the child that has the tag and id of e, or appends e.
func put(parent, e *cib.Element) *cib.Element {
	for _, old := range parent.All(e.Name) {
		if old.ID() == e.ID() {
			return parent.WithReplaced(old, e)
		}
	}
	return parent.WithChild(e)
}

func without(parent *cib.Element, drop func(*cib.Element) bool) *cib.Element {
	return parent.WithChildren(slices.DeleteFunc(slices.Clone(parent.Children), drop)...)
}

// attribute returns a value from the sets with that tag.
func attribute(resource *cib.Element, tag, name string) string {
	for _, set := range resource.All(tag) {
		for _, p := range set.All("nvpair") {
			if p.Get("name") == name {
				return p.Get("value")
			}
		}
	}
	return ""
}

// WithAttributes sets names to values in a resource's first set with that tag. An empty
// value deletes.
func WithAttributes(resource *cib.Element, tag string, nameValue ...string) *cib.Element {
	set := cmp.Or(resource.First(tag), cib.New(tag, "id", resource.ID()+"-"+tag))
	for pair := range slices.Chunk(nameValue, 2) {
		if attribute(resource, tag, pair[0]) == pair[1] {
			continue
		}
		set = without(set, func(p *cib.Element) bool { return p.Get("name") == pair[0] })
		if pair[1] != "" {
			set = set.WithChild(cib.New("nvpair", "id", set.ID()+"-"+pair[0], "name", pair[0], "value", pair[1]))
		}
	}
	return put(resource, set)
}

// WithoutFencing lets a clone that guards no data start while a lost node is not fenced, unless
// it has a setting of its own. With requires=quorum it would still wait for a node that was never probed.
// A start that has failed, as in a full /run, is tried again: addresses cannot run without the clone.
func WithoutFencing(clone *cib.Element) *cib.Element {
	setting := func(name, usual string) string { return cmp.Or(attribute(clone, "meta_attributes", name), usual) }
	return WithAttributes(clone, "meta_attributes", "requires", setting("requires", "nothing"), "failure-timeout", setting("failure-timeout", "30s"))
}

// Primitive returns a resource of a built-in agent that is monitored at an interval.
func Primitive(id, agent, interval, timeout string, params ...string) *cib.Element {
	ops := cib.New("operations")
	for _, op := range [][2]string{{"start", "0"}, {"stop", "0"}, {"monitor", interval}} {
		ops = ops.WithChild(cib.New("op", "id", id+"-op-"+op[0], "name", op[0], "interval", op[1], "timeout", timeout))
	}
	p := cib.New("primitive", "id", id, "class", "ocf", "provider", "quorate", "type", agent)
	return WithAttributes(p, "instance_attributes", params...).WithChild(ops)
}
