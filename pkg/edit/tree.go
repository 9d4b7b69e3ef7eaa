package edit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/plan"
)

func isResource(e *cib.Element) bool { return plan.IsResource(e) }

// resourcesIn returns the resources in an element, itself included.
func resourcesIn(e *cib.Element) []*cib.Element { return appendResources(nil, e) }

func appendResources(list []*cib.Element, e *cib.Element) []*cib.Element {
	if e == nil {
		return list
	}
	if isResource(e) {
		list = append(list, e)
	}
	for _, child := range e.Children {
		if isResource(child) {
			list = appendResources(list, child)
		}
	}
	return list
}

// Resources returns all resources of a document, parents first.
func Resources(root *cib.Element) []*cib.Element {
	return resourcesIn(root.Path("configuration", "resources"))
}

// Find returns the element of a resource.
func Find(root *cib.Element, id string) (*cib.Element, error) {
	if chain := pathTo(root.Path("configuration", "resources"), id); chain != nil {
		return chain[len(chain)-1], nil
	}
	return pick(Resources(root), "resource", "id", id)
}

func findNode(root *cib.Element, name string) (*cib.Element, error) {
	return pick(root.Path("configuration", "nodes").All("node"), "node", "uname", name)
}

func pick(list []*cib.Element, kind, attribute, name string) (*cib.Element, error) {
	for _, e := range list {
		if v := e.Get(attribute); v == name || kind == "node" && strings.EqualFold(v, name) {
			return e, nil
		}
	}
	names := make([]string, len(list))
	for i, e := range list {
		names[i] = e.Get(attribute)
	}
	return nil, NotFound(kind, name, names)
}

// NotFound is ErrUnknown with a suggestion from the known names.
func NotFound(kind, name string, known []string) error { return &notFound{kind, name, known} }

// notFound looks for its suggestion only when it is printed: most callers just ask whether something exists.
type notFound struct {
	kind, name string
	known      []string
}

func (e *notFound) Unwrap() error { return ErrUnknown }

func (e *notFound) Error() string {
	text := fmt.Sprintf("%s %q %v", e.kind, e.name, ErrUnknown)
	if near := configcheck.Suggest(e.name, e.known); near != "" {
		text += "; did you mean " + near + "?"
	}
	return text
}

// ancestors returns the resources that contain one, outermost first, and then itself.
func (c *Change) ancestors(id string) []*cib.Element {
	return pathTo(c.Want.Path("configuration", "resources"), id)
}

func pathTo(parent *cib.Element, id string) []*cib.Element {
	if parent == nil {
		return nil
	}
	for _, e := range parent.Children {
		if !isResource(e) {
			continue
		}
		if below := pathTo(e, id); below != nil || e.ID() == id {
			return append([]*cib.Element{e}, below...)
		}
	}
	return nil
}

// rewrite applies f to every element, children first. Where f returns nil the element
// is removed. Unchanged elements keep their identity.
func rewrite(e *cib.Element, f func(*cib.Element) *cib.Element) *cib.Element {
	for _, child := range e.Children {
		if changed := rewrite(child, f); changed != child {
			e = e.WithReplaced(child, changed)
		}
	}
	return f(e)
}

// replace exchanges an element of Want; nil removes it.
func (c *Change) replace(old, by *cib.Element) {
	c.Want = rewrite(c.Want, func(e *cib.Element) *cib.Element {
		if e == old {
			return by
		}
		return e
	})
}

// appendTo adds an element to a section of the configuration.
func (c *Change) appendTo(section string, e *cib.Element) error {
	parent := c.Want.Path("configuration", section)
	if config := c.Want.First("configuration"); parent == nil && config != nil { // it is hidden, and the cluster judges the addition
		c.replace(config, config.WithChild(cib.New(section).WithChild(e)))
		return nil
	} else if parent == nil {
		return fmt.Errorf("%w: this account cannot read the configuration", cib.ErrDenied)
	}
	c.replace(parent, parent.WithChild(e))
	return nil
}

// freeID returns an unused id that resembles the one given.
func (c *Change) freeID(id string) string {
	id = cib.AsID(id)
	free := id
	for n := 2; c.taken[free] || !c.Want.First("configuration").Walk(func(e *cib.Element) bool { return e.ID() != free }); n++ {
		free = fmt.Sprintf("%s-%d", id, n)
	}
	return free
}

// plainSets returns the attribute sets of an element that always apply and are its own.
func plainSets(e *cib.Element, kind string) []*cib.Element {
	return slices.DeleteFunc(e.All(kind), func(s *cib.Element) bool { return s.ID() == "" || s.First("rule") != nil })
}

// Pairs returns what an element sets unconditionally in attribute sets of one kind.
func Pairs(e *cib.Element, kind string) (out []Pair) {
	for _, set := range plainSets(e, kind) {
		for _, nv := range set.All("nvpair") {
			out = append(out, Pair{nv.Get("name"), nv.Get("value")})
		}
	}
	return out
}

// Value returns one of those, or "".
func Value(e *cib.Element, kind, name string) string {
	for _, p := range Pairs(e, kind) {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// withPairs returns an element with values set or removed. Sets with rules stay as they are.
func (c *Change) withPairs(e *cib.Element, kind string, pairs ...Pair) *cib.Element {
	for _, p := range pairs {
		found := false
		for _, set := range plainSets(e, kind) {
			e = e.WithReplaced(set, rewrite(set, func(nv *cib.Element) *cib.Element {
				if nv.Name != "nvpair" || nv.Get("name") != p.Name {
					return nv
				}
				if found = true; p.Value == "" {
					return nil
				}
				return nv.WithAttr("value", p.Value)
			}))
		}
		if found || p.Value == "" {
			continue
		}
		id := map[string]string{"node": "nodes-" + e.ID(), "crm_config": "cib-bootstrap-options", "rsc_defaults": "rsc_defaults-options", "op_defaults": "op_defaults-options"}[e.Name]
		if id == "" {
			id = e.ID() + "-" + kind
		}
		if len(plainSets(e, kind)) == 0 {
			e = e.WithChild(cib.New(kind, "id", c.freeID(id)))
		}
		sets := plainSets(e, kind)
		set := sets[max(0, slices.IndexFunc(sets, func(s *cib.Element) bool { return s.ID() == id }))]
		e = e.WithReplaced(set, set.WithChild(cib.New("nvpair", "id", c.freeID(set.ID()+"-"+p.Name), "name", p.Name, "value", p.Value)))
	}
	return e
}

// Promotable reports whether an element is a promotable clone.
func Promotable(e *cib.Element) bool {
	yes, _ := cib.ParseBool(Value(e, "meta_attributes", "promotable"))
	return yes || e.Name == "master"
}
