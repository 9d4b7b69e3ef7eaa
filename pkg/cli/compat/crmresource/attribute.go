package crmresource

import (
	"context"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// The tags of the sets of attributes that a resource has.
const (
	parameterSets   = "instance_attributes"
	metaSets        = "meta_attributes"
	utilizationSets = "utilization"
)

// holders are the ids of the elements whose attributes are meant, in order. With
// --force, and for parameters, that is the resource itself. Meta and utilization
// attributes are changed where they count: what a clone copies has them at the
// clone, unless it has one value of its own; and members of a group that have a
// value of their own are changed with the group. Names that occur several times in
// the outermost resource, or in its own sets, are told of.
func (c *call) holders(r pengine.Resource) ([]string, error) {
	id, outermost := r.XMLID(), r.Outermost().XMLID()
	if c.force {
		return []string{id}, nil
	}
	c.several(c.named(outermost))
	if nv := c.hiding(outermost); nv != nil {
		c.t.Say("WARNING: There is already a meta attribute for '%s' called '%s' (id=%s)\n         Delete '%s' first or use the force option to override", outermost, c.arg, nv.ID(), nv.ID())
		return nil, compat.Plain(exitcode.Multiple)
	}
	own := c.values(id)
	c.several(own)
	if c.sets == parameterSets {
		return []string{id}, nil
	}
	verb := "update"
	if c.command == "delete-parameter" {
		verb = "delete"
	}
	if parent := r.Parent(); parent.OK() && parent.Kind() == pengine.Clone && len(own) != 1 {
		c.t.Infof("Performing %s of '%s' on '%s', the parent of '%s'\n", verb, c.arg, parent.XMLID(), c.id)
		return []string{parent.XMLID()}, nil
	}
	var members []string
	for _, m := range r.Config().All("primitive") {
		if x := m.ID(); len(c.values(x)) == 1 {
			members = append(members, x)
		}
	}
	if r.Kind() == pengine.Clone && len(members) > 0 {
		c.t.Infof("A value for '%s' already exists in child '%s', performing %s on that instead of '%s'\n", c.arg, members[0], verb, id)
		return members[:1], nil
	}
	return append(members, id), nil
}

// value is an nvpair that was found.
type value struct{ set, nv *cib.Element }

// values returns the nvpairs of the name in the sets of an element, or those of
// the options -s and -i.
func (c *call) values(id string) (out []value) {
	for _, set := range findByID(c.root.Path("configuration", "resources"), id).All(c.sets) {
		if c.set == "" || set.ID() == c.set {
			out = append(out, c.valuesOf(set)...)
		}
	}
	return out
}

// named returns the nvpairs of the name in all sets, of whatever kind, in and below an
// element.
func (c *call) named(id string) (out []value) {
	findByID(c.root.Path("configuration", "resources"), id).Walk(func(e *cib.Element) bool {
		out = append(out, c.valuesOf(e)...)
		return true
	})
	return out
}

// hiding is the meta attribute of the outermost resource that has the name of a
// parameter to be set; nil without.
func (c *call) hiding(outermost string) *cib.Element {
	if c.command != "set-parameter" || c.sets != parameterSets {
		return nil
	}
	for _, set := range findByID(c.root.Path("configuration", "resources"), outermost).All("meta_attributes") {
		for _, v := range c.valuesOf(set) {
			return v.nv
		}
	}
	return nil
}

func (c *call) valuesOf(set *cib.Element) (out []value) {
	for _, nv := range set.All("nvpair") {
		if nv.Get("name") == c.arg && (c.nvpair == "" || nv.ID() == c.nvpair) {
			out = append(out, value{set, nv})
		}
	}
	return out
}

// several tells of values that cannot be told apart, and whether there are any.
func (c *call) several(found []value) bool {
	if len(found) < 2 {
		return false
	}
	c.t.Infof("Multiple attributes match name=%s\n", c.arg)
	for _, v := range found {
		c.t.Infof("  Value: %s \t(id=%s)\n", v.nv.Get("value"), v.nv.ID())
	}
	c.t.Infof("\n")
	return true
}

// setParameter gives a parameter its value.
func (c *call) setParameter(ctx context.Context) error {
	if c.value == "" {
		return compat.Usage("You need to supply a value with the -v option")
	}
	return c.setOf(ctx, c.rsc, map[string]bool{})
}

func (c *call) setOf(ctx context.Context, r pengine.Resource, done map[string]bool) error {
	ids, err := c.holders(r)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if done[id] {
			continue
		}
		done[id] = true
		if err := c.setAt(ctx, id); err != nil {
			return err
		}
		if err := c.followers(ctx, id, done); err != nil {
			return err
		}
	}
	return nil
}

// setAt gives the parameter of one element its value.
func (c *call) setAt(ctx context.Context, id string) error {
	found := c.values(id)
	if c.several(found) {
		return compat.Plain(exitcode.Multiple)
	}
	e := findByID(c.root.Path("configuration", "resources"), id)
	if e == nil { // the clone that a bundle makes is not configured
		return compat.Plain(exitcode.NoSuchObject)
	}
	set, nv, named := c.set, c.nvpair, c.set
	if len(found) == 1 {
		set, nv = found[0].set.ID(), found[0].nv.ID()
	} else {
		if set == "" {
			set = id + "-" + c.sets
		}
		if nv == "" {
			nv = cib.AsID(set + "-" + c.arg)
		}
		named = set
	}
	xml := cib.New(e.Name, "id", id).WithChild(cib.New(c.sets, "id", set).WithChild(
		cib.New("nvpair", "id", nv, "name", c.arg, "value", c.value)))
	if err := c.edit(ctx, cib.Op{Verb: cib.VerbModify, Scope: "resources", AllowCreate: true, XML: xml}); err != nil {
		return err
	}
	if named != "" {
		named = " set=" + named
	}
	c.t.Infof("Set '%s' option: id=%s%s name=%s value=%s\n", id, nv, named, c.arg, c.value)
	return nil
}

// followers sets, with --recursive, the meta attribute of all that is placed with a
// resource: by any colocation, those of sets, tags and templates too.
func (c *call) followers(ctx context.Context, id string, done map[string]bool) (err error) {
	if !c.recursive || c.sets != metaSets {
		return nil
	}
	if c.placed == nil {
		if c.placed, err = schedule(c.root, pengine.Options{}); err != nil {
			return err
		}
	}
	for _, k := range c.placed.Find(id).Withs() {
		if k.Score > 0 && written(k) && !done[k.Other.XMLID()] {
			if err := c.setOf(ctx, k.Other, done); err != nil {
				return err
			}
		}
	}
	return nil
}

// deleteParameter deletes a parameter; one that is not there is no error. Of several
// holders, unlike with setParameter, only the first is meant.
func (c *call) deleteParameter(ctx context.Context) error {
	ids, err := c.holders(c.rsc)
	if err != nil {
		return err
	}
	return c.deleteAt(ctx, ids[0])
}

func (c *call) deleteAt(ctx context.Context, id string) error {
	found := c.values(id)
	if c.several(found) {
		return compat.Plain(exitcode.Multiple)
	}
	if len(found) == 0 {
		return nil
	}
	v := found[0]
	op := cib.Op{Verb: cib.VerbDelete, Scope: "resources", XML: cib.New("nvpair", "id", v.nv.ID())}
	if err := c.edit(ctx, op); err != nil {
		return err
	}
	c.t.Infof("Deleted '%s' option: id=%s", id, v.nv.ID())
	if c.set != "" {
		c.t.Infof(" set=%s", c.set)
	}
	c.t.Infof(" name=%s\n", c.arg)
	return nil
}

// setProperty sets an attribute of the element itself.
func (c *call) setProperty(ctx context.Context) error {
	switch {
	case c.elem == "":
		return compat.Failed(exitcode.NoSuchObject, "Must specify -t with resource type")
	case c.value == "":
		return compat.Failed(exitcode.NoSuchObject, "Must supply -v with new value")
	}
	return c.edit(ctx, cib.Op{Verb: cib.VerbModify, Scope: "resources", XML: cib.New(c.elem, "id", c.id, c.arg, c.value)})
}

// remove deletes the resource from the configuration.
func (c *call) remove(ctx context.Context) error {
	if c.elem == "" {
		return compat.Failed(exitcode.NoSuchObject, "You need to specify a resource type with -t")
	}
	return c.edit(ctx, cib.Op{Verb: cib.VerbDelete, Scope: "resources", XML: cib.New(c.elem, "id", c.id)})
}
