package crmresource

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// list shows all resources.
func (c *call) list(context.Context) error {
	list := cib.New("resources")
	any := false
	for _, r := range c.status.Top() {
		if !r.Orphan() || r.Active(false) {
			list.Children = append(list.Children, r.XML())
			any = true
		}
	}
	c.t.Add(list)
	if any {
		c.t.Printf("Full List of Resources:\n")
	} else {
		c.t.Printf("No resources\n")
	}
	c.status.ResourceList(c.t.Text(), pengine.ListOptions{Inactive: true, NoNodes: true})
	return nil
}

// primitives calls f for every primitive and instance below.
func primitives(list []pengine.Resource, f func(pengine.Resource)) {
	for _, r := range list {
		if r.Kind() == pengine.Primitive {
			f(r)
		} else {
			primitives(r.Children(), f)
		}
	}
}

func (c *call) listRaw(context.Context) error {
	var items []*cib.Element
	c.t.List("Resource Names")
	primitives(c.status.Top(), func(r pengine.Resource) {
		c.t.Item("resource", "%s", r.ID())
		items = append(items, compat.Texts("item", r.ID()).WithAttr("name", "resource"))
	})
	c.t.Add(cib.New("list", "name", "resource names", "count", strconv.Itoa(len(items))).WithChildren(items...))
	return nil
}

// locate tells where the resource runs.
func (c *call) locate(context.Context) error {
	list := cib.New("nodes", "resource", c.id)
	found := c.places()
	c.t.List("Nodes")
	for _, p := range found {
		e := compat.Texts("node", p.node)
		role := ""
		if p.promoted {
			e = e.WithAttr("state", "promoted")
			role = " Promoted"
		}
		list.Children = append(list.Children, e)
		switch {
		case c.t.Quiet:
			c.t.Item("node", "%s", p.node)
		default:
			c.t.Item("node", "resource %s is running on: %s%s", c.id, p.node, role)
		}
	}
	// Scripts take each node of the list for one that runs it, so these stay out of it.
	var unknown []string
	for _, r := range c.meant() {
		unknown = append(unknown, r.UnknownOn()...)
	}
	if !c.t.Structured() && !c.t.Quiet {
		for _, node := range slices.Compact(slices.Sorted(slices.Values(unknown))) {
			c.t.Say("resource %s may be running on: %s", c.id, node)
		}
		if len(found)+len(unknown) == 0 {
			c.t.Say("resource %s is NOT running", c.id)
			c.notePartialView()
			if c.root.Get("have-quorum") == "0" && source.Local() == "" {
				c.t.Say("this node has no quorum, and cannot know whether it runs on a node that it does not reach")
			}
		}
	}
	c.t.Add(list)
	return nil
}

// notePartialView qualifies the claim that a resource is not running, because its history may only be hidden.
func (c *call) notePartialView() {
	if c.partial {
		c.t.Say("note: %s", finding.PartialView.New().Text)
	}
}

// place is where a resource is active.
type place struct {
	node     string
	promoted bool
}

// meant is the resource; the id of what an anonymous clone copies means all its instances.
func (c *call) meant() []pengine.Resource {
	// Of a cloned group that is where any member of an instance runs.
	if top := c.rsc.Outermost(); top != c.rsc && top.Kind() == pengine.Clone && !top.Unique() &&
		c.id != c.rsc.ID() && c.id == c.rsc.HistoryID() {
		return top.Children()
	}
	return []pengine.Resource{c.rsc}
}

// places are the nodes of the resource.
func (c *call) places() (out []place) {
	for _, r := range slices.Backward(c.meant()) {
		out = append(out, placesOf(r)...)
	}
	return out
}

// placesOf are the nodes of one resource or of all instances of a clone.
func placesOf(r pengine.Resource) (out []place) {
	of := []pengine.Resource{r}
	if r.Kind() == pengine.Clone {
		of = r.Children()
	}
	for _, r := range slices.Backward(of) {
		for _, n := range slices.Backward(r.Listed()) {
			out = append(out, place{n.Name(), r.Promoted()})
		}
	}
	return out
}

// queryXML prints the configuration of the resource.
func (c *call) queryXML(context.Context) error {
	e := c.rsc.Config()
	if c.command == "query-xml-raw" {
		if raw := findByID(c.root.Path("configuration", "resources"), c.rsc.XMLID()); raw != nil {
			e = raw
		}
	}
	if n := c.rsc.Instance(); n >= 0 && c.rsc.Kind() != pengine.Clone {
		e = numbered(e, strconv.Itoa(n))
	}
	text := string(cib.Print(e.WithoutAttr("template")))
	if c.command == "query-xml-raw" {
		text = string(cib.Print(e))
	}
	if !c.rsc.Implicit() {
		c.status.OneResource(c.t.Text(), c.rsc)
	}
	c.t.Printf("Resource XML:\n%s", text)
	e = cib.New("resource_config")
	if x := c.rsc.ActiveXML(); x != nil {
		e = e.WithChild(x)
	}
	c.t.Add(e.WithChild(compat.Verbatim("xml", text)))
	return nil
}

// numbered gives an element, and the members of a group, the number of the instance.
func numbered(e *cib.Element, n string) *cib.Element {
	list := slices.Clone(e.Children)
	for i, x := range list {
		if x.Name == "primitive" {
			list[i] = x.WithAttr("clone", n)
		}
	}
	out := *e
	out.Children = list
	return out.WithAttr("clone", n)
}

// findByID returns the element with an id below e, or nil.
func findByID(e *cib.Element, id string) (found *cib.Element) {
	e.Walk(func(x *cib.Element) bool {
		if found == nil && x.ID() == id {
			found = x
		}
		return found == nil
	})
	return found
}

// getParameter prints a value as it is in effect.
func (c *call) getParameter(context.Context) error {
	if len(c.rsc.Listed()) > 1 {
		c.t.Say("%s is active on more than one node, returning the default value for %s", c.rsc.ID(), c.arg)
	}
	var m map[string]string
	switch c.sets {
	case metaSets:
		m = meta(c.rsc)
	case utilizationSets:
		m = map[string]string{}
		for _, set := range c.rsc.Config().All("utilization") {
			for _, nv := range set.All("nvpair") {
				m[nv.Get("name")] = nv.Get("value")
			}
		}
	default:
		m = c.rsc.Params(c.rsc.Current())
	}
	v, ok := m[c.arg]
	if !ok || c.sets == metaSets && c.isDefault(v) {
		c.t.Say("Attribute '%s' not found for '%s'", c.arg, c.rsc.ID())
		return nil
	}
	c.t.Printf("%s\n", v)
	c.t.Add(cib.New("list", "name", "attributes", "count", "1").WithChild(compat.Texts("item", v).WithAttr("name", c.arg)))
	return nil
}

// meta returns the meta attributes of a resource, with the number that an instance has.
func meta(r pengine.Resource) map[string]string {
	m := maps.Clone(r.Meta())
	if n := r.Instance(); n >= 0 && r.Kind() != pengine.Clone {
		m["clone"] = strconv.Itoa(n)
	}
	return m
}

// isDefault tells whether a value of the meta attribute that was asked for is one that
// every clone has and nobody has configured.
func (c *call) isDefault(v string) bool {
	clone := c.rsc.Kind() == pengine.Clone
	switch c.arg {
	case "resource-stickiness":
		return clone && c.rsc.DefaultStickiness()
	case "globally-unique":
		if !clone {
			return false
		}
	case "notify":
	default:
		return false
	}
	for _, set := range c.rsc.Outermost().Config().All("meta_attributes") {
		if slices.ContainsFunc(set.All("nvpair"), func(nv *cib.Element) bool { return nv.Get("name") == c.arg }) {
			return false
		}
	}
	return v == "false"
}

// getProperty prints an attribute of the element.
func (c *call) getProperty(context.Context) error {
	v, ok := c.rsc.Config().WithoutAttr("template").Lookup(c.arg)
	if !ok {
		return nil
	}
	c.t.Printf("%s\n", v)
	c.t.Add(cib.New("list", "name", "properties", "count", "1").WithChild(compat.Texts("item", v).WithAttr("name", c.arg)))
	return nil
}

// digests prints the digests of the parameters.
func (c *call) digests(context.Context) error {
	r := c.rsc
	if r.Kind() != pengine.Primitive {
		return compat.Plain(exitcode.Unimplemented)
	}
	over, err := pairs(c.args)
	if err != nil {
		return err
	}
	d := r.Digests(c.at, over)
	c.t.List(fmt.Sprintf("Digests for %s %s action on %s", r.ID(), d.Operation, c.node))
	e := cib.New("digests", "resource", r.ID(), "node", c.node, "task", d.Operation, "interval", fmt.Sprintf("%dms", d.Interval.Milliseconds()))
	for _, x := range []struct{ kind, text string }{{"all", "all"}, {"nonprivate", "non-private"}, {"nonreloadable", "non-reloadable"}} {
		part, ok := d.Of[x.kind]
		if !ok {
			continue
		}
		params := cib.New("parameters")
		for _, p := range part.Params {
			params = params.WithAttr(p.Name, p.Value)
		}
		e = e.WithChild(cib.New("digest", "type", x.kind, "hash", part.Digest).WithChild(params))
		c.t.Item("", "%s (%s parameters)", part.Digest, x.text)
	}
	c.t.Add(e)
	return nil
}
