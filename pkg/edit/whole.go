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
		if !plan.FencesDRBD(x) {
			continue
		}
		if _, err := c.findConstraint(x.ID()); err != nil {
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
	added, live, want := c.NewChecks(), NewIndex(c.Live), NewIndex(c.Want)
	return slices.ContainsFunc(constraints(c.Want), func(x *cib.Element) bool {
		name := plan.Needed(x)
		return name != "" && slices.ContainsFunc(added, func(t *cib.Element) bool { return attributeOf(t) == name }) &&
			slices.ContainsFunc(want.withFollowers(resourcesIn(want.outermost(x.Get("rsc")))), func(e *cib.Element) bool { return live.Resource(e.ID()) != nil })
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
