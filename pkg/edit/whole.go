package edit

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
)

// Draft builds a whole configuration by the steps of Set. What follows from several of them is
// generated once, by [Draft.Failback] and [Draft.Root].
type Draft struct {
	c Change
	// pinned are the checks that were taken over from the cluster, and may turn out to be unused.
	pinned []string
}

// NewDraft starts from root. Checks keep the names that they have in live, because a new name
// would have no result yet, and an old name must not get another meaning.
func NewDraft(root, live *cib.Element) (*Draft, error) {
	d := &Draft{c: Change{Live: root, Want: root}}
	for _, t := range trackers(live) {
		check, err := checkOf(t)
		if err != nil || d.c.freeID(t.ID()) != t.ID() {
			continue
		}
		if err := d.c.addCheck(t.ID(), check, checkText(t)); err != nil {
			return nil, err
		}
		d.pinned = append(d.pinned, t.ID())
	}
	return d, nil
}

// Set changes a resource as the action of that name does.
func (d *Draft) Set(id string, def Definition) error {
	e, err := Find(d.c.Want, id)
	if err != nil {
		return err
	}
	return d.c.set(e, def)
}

// Constrain adds a constraint, or replaces the one that has its id.
func (d *Draft) Constrain(e *cib.Element) error {
	if old, err := d.c.findConstraint(e.ID()); err == nil {
		d.c.replace(old, e)
		return nil
	}
	return d.c.appendTo("constraints", e)
}

// Failback generates what the failback of a resource, or of its group, needs, unless done has it.
func (d *Draft) Failback(id string, done map[string]bool) (objections, notes []string, err error) {
	top := d.c.ancestors(id)[0].ID()
	f, ok := failbacks(d.c.Want)[top]
	if !ok || done[top] {
		return nil, nil, nil
	}
	done[top], d.c.Objections, d.c.Notes = true, nil, nil
	err = d.c.generateFailback(top, f)
	return d.c.Objections, d.c.Notes, err
}

// Root returns the document.
func (d *Draft) Root() *cib.Element {
	for _, id := range d.pinned {
		if t, err := Find(d.c.Want, id); err == nil && !isRead(d.c.Want, id) {
			d.c.delete(t)
		}
	}
	return d.c.Want
}

// Placement is a constraint in the words of a [Definition]: Resource has Word for Target.
type Placement struct{ Resource, Word, Target string }

// PlacementOf returns the setting from which Set would make exactly this constraint.
func PlacementOf(root, x *cib.Element) (Placement, bool) {
	c := &Change{Want: root}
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
		if !strings.HasPrefix(x.ID(), id+"-"+inID+"-") {
			continue
		}
		own, err := Find(root, id)
		if err != nil || c.unit(id) != own {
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
func CheckOf(root, x *cib.Element) (Placement, bool) {
	name := plan.Needed(x)
	if name == "" {
		return Placement{}, false
	}
	t, _ := Find(root, name) // nil has no text
	p := Placement{x.Get("rsc"), "check", checkText(t)}
	if isFollowed(t) {
		p.Word = "follow"
	}
	return p, p.Target != ""
}

// FailbackMeta is the meta attribute that stores [Definition.Failback].
const FailbackMeta = failbackMeta

// Generated reports whether a resource is, or is the clone of, a Track that a check or a failback has made.
func Generated(e *cib.Element) bool {
	t := trackersIn(e)
	return len(t) == 1 && e.Name != "group" && e.First("group") == nil && checkText(t[0])+Value(t[0], "meta_attributes", timerMeta) != ""
}

// Dropped returns the primitives that only Live has, without the generated ones.
func (c *Change) Dropped() (out []*cib.Element) {
	stays := map[string]bool{}
	for _, e := range Resources(c.Want) {
		stays[e.ID()] = e.Name == "primitive"
	}
	for _, e := range Resources(c.Live) {
		if e.Name == "primitive" && !stays[e.ID()] && !Generated(e) {
			out = append(out, e)
		}
	}
	return out
}

// StopDropped is the step before a change that removes running resources: it stops them while
// their ordering and timeouts are still configured. It is nil if none needs that. An address that
// goes for good needs neither, and stopping it would stop the rest of its group.
func (c *Change) StopDropped(now time.Time) (*Change, error) {
	dropped := slices.DeleteFunc(c.Dropped(), func(e *cib.Element) bool {
		return e.ID() == lvs.DirectorID || address(e) != "" && !slices.ContainsFunc(Resources(c.Want), func(x *cib.Element) bool { return address(x) == address(e) })
	})
	if len(dropped) == 0 {
		return nil, nil
	}
	res, err := pengine.Schedule(c.Live, now, pengine.Options{StatusOnly: true, LocalOnly: true})
	if err != nil {
		return nil, err
	}
	first := &Change{Live: c.Live, Want: c.Live}
	var names []string
	for _, instances := range health.Primitives(res) {
		r := health.Describe(instances)
		if i := slices.IndexFunc(dropped, func(e *cib.Element) bool { return e.ID() == r.ID }); i >= 0 && len(r.Nodes) > 0 {
			first.setMeta(r.ID, Pair{"target-role", "Stopped"})
			first.Subject, names = r.ID, append(names, r.ID)
		}
	}
	if len(names) == 0 {
		return nil, nil
	}
	first.Title = fmt.Sprintf("Stop %s", strings.Join(names, ", "))
	return first, nil
}

// Replacement is the change to a whole new configuration. It must not take down a resource that it
// keeps, unless it says so, nor leave a node that cannot be fenced.
func Replacement(title string, live, want *cib.Element) *Change {
	c := &Change{Title: title, Live: live, Want: want, Guarded: true, whole: true}
	c.keepFenceable()
	c.keepHeldBack()
	for _, x := range constraints(live) {
		if _, err := c.findConstraint(x.ID()); err != nil && plan.FencesDRBD(x) {
			c.Objections = append(c.Objections, fmt.Sprintf("the constraint %s would be lost, which keeps outdated DRBD data from being promoted", x.ID()))
		}
	}
	return c
}

// heldBack returns the resources of a chain that are unmanaged or disabled.
func heldBack(chain []*cib.Element) []*cib.Element {
	return slices.DeleteFunc(slices.Clone(chain), func(e *cib.Element) bool {
		maintenance, _ := cib.ParseBool(Value(e, "meta_attributes", "maintenance")) // unset is false
		return !maintenance && !Disabled(e) && !isFalse(Value(e, "meta_attributes", "is-managed"))
	})
}

// keepHeldBack objects if a resource leaves maintenance, or starts again, only because it leaves its group or clone.
func (c *Change) keepHeldBack() {
	for _, holder := range heldBack(Resources(c.Live)) {
		for _, e := range resourcesIn(holder)[1:] {
			chain := c.ancestors(e.ID())
			if e.Name == "primitive" && len(chain) > 0 && len(heldBack(chain)) == 0 && !slices.ContainsFunc(chain, func(x *cib.Element) bool { return x.ID() == holder.ID() }) {
				c.Objections = append(c.Objections, fmt.Sprintf("%s is stopped or unmanaged as a part of %s, and would not stay so outside it", e.ID(), holder.ID()))
			}
		}
	}
}

// meantToStop reports whether a replacement removes or disables a primitive.
func (c *Change) meantToStop(id string) bool {
	all, _ := cib.ParseBool(Value(c.Want.Path("configuration", "crm_config"), "cluster_property_set", "stop-all-resources")) // unset is false
	chain := c.ancestors(id)
	// Joining a group that an operator has stopped says nothing of the kind.
	joinsStopped := func(e *cib.Element) bool {
		old, _ := Find(c.Live, e.ID()) // nil is not disabled
		return Disabled(old) && !slices.ContainsFunc(resourcesIn(old), func(x *cib.Element) bool { return x.ID() == id })
	}
	return c.whole && (all || len(chain) == 0 || slices.ContainsFunc(chain, func(e *cib.Element) bool { return Disabled(e) && !joinsStopped(e) }))
}

// IsCloneOption reports whether Set puts a meta attribute of a primitive on the clone around it.
func IsCloneOption(name string) bool { return slices.Contains(cloneOptions, name) }

// Differing returns the primitives that are new or changed.
func (c *Change) Differing() (ids []string) {
	before := map[string]*cib.Element{}
	for _, e := range Resources(c.Live) {
		before[e.ID()] = e
	}
	for _, e := range Resources(c.Want) {
		if old := before[e.ID()]; e.Name == "primitive" && !cib.Equal(old, e) && e.ID() != lvs.DirectorID {
			ids = append(ids, e.ID())
		}
	}
	return ids
}

// ChecksRunningResources reports whether a new check decides about a resource that exists already,
// or about a group or clone with one. See [Change.StartChecks].
func (c *Change) ChecksRunningResources() bool {
	added := c.NewChecks()
	return slices.ContainsFunc(constraints(c.Want), func(x *cib.Element) bool {
		if !slices.ContainsFunc(added, func(t *cib.Element) bool { return attributeOf(t) == plan.Needed(x) }) {
			return false
		}
		chain := c.ancestors(x.Get("rsc"))
		return len(chain) > 0 && slices.ContainsFunc(withFollowers(c.Want, resourcesIn(chain[0])), func(e *cib.Element) bool { _, err := Find(c.Live, e.ID()); return err == nil })
	})
}

// Failbacks tells of the moves that a new or changed failback will cause after its delay, and so after any plan.
func (c *Change) Failbacks() (notes []string) {
	before, after := failbacks(c.Live), failbacks(c.Want)
	for _, id := range slices.Sorted(maps.Keys(after)) {
		if _, err := Find(c.Live, id); err == nil && after[id] != before[id] && after[id].policy != never && after[id].nodes != "" {
			notes = append(notes, fmt.Sprintf("If %s runs elsewhere, it will move to %s once that has been steady for %s.", id, strings.ReplaceAll(after[id].nodes, " ", " or "), after[id].policy))
		}
	}
	return notes
}
