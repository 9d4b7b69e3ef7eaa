package edit

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/lvs"
)

// Draft builds a whole configuration by the steps of Set. What follows from several of them is
// generated once, by [Draft.Failback] and [Draft.Root]. Each step sees only an excerpt of the
// document, so that its cost does not grow with the cluster.
type Draft struct {
	index *Index
	// taken has every id that the configuration has had.
	taken map[string]bool
	// trackers has the id of the Track that makes each check.
	trackers map[lvs.LocalCheck]string
	// pinned are the checks that were taken over from the cluster, and may turn out to be unused.
	pinned []string
	// failbacks are those that remain to be generated; nil before the first.
	failbacks map[string]failback
}

// NewDraft starts from root, which has all sections. Checks keep the names that they have in live,
// because a new name would have no result yet, and an old name must not get another meaning.
func NewDraft(root, live *cib.Element) (*Draft, error) {
	d := &Draft{index: NewIndex(root), taken: map[string]bool{}, trackers: map[lvs.LocalCheck]string{}}
	d.note(root.First("configuration"))
	for _, t := range trackers(live) {
		check, err := checkOf(t)
		if err != nil || cib.AsID(t.ID()) != t.ID() || d.taken[t.ID()] {
			continue
		}
		if err := d.step(d.index.excerpt(""), func(c *Change) error { return c.addCheck(t.ID(), check, checkText(t)) }); err != nil {
			return nil, err
		}
		d.pinned = append(d.pinned, t.ID())
	}
	return d, nil
}

// note records the ids and the checks in a new element.
func (d *Draft) note(e *cib.Element) {
	e.Walk(func(x *cib.Element) bool {
		if d.taken[x.ID()] = true; x.Get("type") == "Track" && attributeOf(x) != "" {
			if check, err := checkOf(x); err == nil && d.trackers[check] == "" {
				d.trackers[check] = x.ID()
			}
		}
		return true
	})
}

// step changes an excerpt and takes the result over. The change may alter and append resources, but remove none.
func (d *Draft) step(excerpt *cib.Element, change func(*Change) error) error {
	c, x := &Change{Live: excerpt, Want: excerpt, taken: d.taken}, d.index
	err := change(c)
	tops := excerpt.Path("configuration", "resources").Children
	for i, top := range c.Want.Path("configuration", "resources").Children {
		switch {
		case i >= len(tops):
			x.setTop(len(x.tops), top)
		case top != tops[i]:
			x.setTop(x.resources[top.ID()].top, top)
		default:
			continue
		}
		d.note(top)
	}
	before, after := constraints(excerpt), constraints(c.Want)
	for _, old := range before {
		if at, ok := x.byID[old.ID()]; ok && !slices.ContainsFunc(after, func(e *cib.Element) bool { return e.ID() == old.ID() }) {
			x.setConstraint(at, nil)
		}
	}
	for _, e := range after {
		if !slices.Contains(before, e) {
			d.Constrain(e)
		}
	}
	return err
}

// Has reports whether there is a resource of that id.
func (d *Draft) Has(id string) bool { return d.index.Resource(id) != nil }

// Set changes a resource as the action of that name does.
func (d *Draft) Set(id string, def Definition) error {
	others := slices.Concat(def.With, def.Apart)
	for _, target := range def.After {
		name, _, _ := strings.Cut(target, ":")
		others = append(others, name)
	}
	for _, name := range append([]string{id}, others...) {
		if !d.Has(name) {
			_, err := Find(d.document(), name) // with a suggestion from all names
			return err
		}
	}
	withTracker := func(text string, follow bool) {
		if check, err := parseCheck(text, follow); err == nil { // the step reports the error
			others = append(others, d.trackers[check])
		}
	}
	for _, text := range def.Checks {
		withTracker(text, false)
	}
	if def.Follow != nil {
		withTracker(*def.Follow, true)
	}
	return d.step(d.index.excerpt(id, others...), func(c *Change) error { return c.set(d.index.Resource(id), def) })
}

// Constrain adds a constraint, or replaces the one that has its id.
func (d *Draft) Constrain(e *cib.Element) {
	at, known := d.index.byID[e.ID()]
	if !known {
		at = len(d.index.constraints)
	}
	d.index.setConstraint(at, e)
	d.note(e)
}

// Failback generates what the failback of a resource, or of its group, needs, unless that is done.
// It follows the last [Draft.Set] and [Draft.Constrain].
func (d *Draft) Failback(id string) (objections, notes []string, err error) {
	if d.failbacks == nil {
		d.failbacks = failbacks(d.document())
	}
	top := d.index.outermost(id).ID()
	f, ok := d.failbacks[top]
	if !ok {
		return nil, nil, nil
	}
	delete(d.failbacks, top)
	err = d.step(d.index.excerpt(top), func(c *Change) error {
		defer func() { objections, notes = c.Objections, c.Notes }()
		return c.generateFailback(top, f)
	})
	return objections, notes, err
}

func (d *Draft) document() *cib.Element {
	return d.index.document(slices.Clone(d.index.tops), slices.DeleteFunc(slices.Clone(d.index.constraints), func(e *cib.Element) bool { return e == nil }))
}

// Root returns the document.
func (d *Draft) Root() *cib.Element {
	c := &Change{Want: d.document()}
	read := attributesRead(c.Want)
	for _, id := range d.pinned {
		if !read[id] {
			c.dropResource(d.index.Resource(id))
		}
	}
	return c.Want
}

// Placement is a constraint in the words of a [Definition]: Resource has Word for Target.
type Placement struct{ Resource, Word, Target string }

// PlacementOf returns the setting from which Set would make exactly this constraint.
func (index *Index) PlacementOf(x *cib.Element) (Placement, bool) {
	c := new(Change)
	id, build, words := x.Get("rsc"), c.relation, map[string]string{"with": "with", "apart": "apart"}
	targets := []string{x.Get("with-rsc")}
	switch x.Name {
	case "rsc_location":
		build, words = c.location, map[string]string{"prefers": "prefer", "avoids": "avoid"}
		targets = []string{x.Get("node"), x.Get("node") + "=" + strings.TrimPrefix(x.Get("score"), "-")}
	case "rsc_order":
		id, targets, words = x.Get("then"), []string{x.Get("first"), x.Get("first") + ":" + x.Get("first-action")}, map[string]string{"after": "after"}
	}
	for inID, word := range words {
		own := index.Resource(id)
		if own == nil || !strings.HasPrefix(x.ID(), id+"-"+inID+"-") {
			continue
		}
		if c.Want = index.excerpt(id, x.Get("with-rsc"), x.Get("first")); c.unit(id) != own {
			continue
		}
		for _, target := range targets {
			if e, err := build(own, inID, target); err == nil && cib.Equal(e, x) {
				return Placement{id, word, target}, true
			}
		}
	}
	return Placement{}, false
}

// CheckOf returns the setting by which a constraint makes a resource need or follow a check.
func (index *Index) CheckOf(x *cib.Element) (Placement, bool) {
	t := index.Resource(plan.Needed(x)) // nil has no text
	p := Placement{x.Get("rsc"), "check", checkText(t)}
	if isFollowed(t) {
		p.Word = "follow"
	}
	return p, p.Target != ""
}

// Follows reports whether a resource or one of its members follows a check.
func (index *Index) Follows(e *cib.Element) bool { return followsCheck(index.excerpt(e.ID()), e) }
