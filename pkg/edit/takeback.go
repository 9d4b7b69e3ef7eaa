package edit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/plan"
)

// TakeBack is the change of live that undoes what led from one former version to the next, and keeps
// what has been changed since. It is refused if a later change has set the same thing. If it would
// remove a running resource, the result is only the step that stops that; see [Change.Prepares].
func TakeBack(live, before, after *cib.Element, at time.Time) (*Change, error) {
	version := cib.VersionOf(after).Configuration()
	now := live.First("configuration")
	conf, conflict := undoer{before}.undone(before.First("configuration"), after.First("configuration"), now)
	if conflict != nil {
		return nil, fmt.Errorf("%w: %s has been changed again since %s. Take the later change back first, or undo all of them with: quorate cib rollback %s",
			ErrInvalid, cmp.Or(conflict.ID(), conflict.Name), version, cib.VersionOf(before).Configuration())
	}
	want, notes := plan.KeepState(live, live.WithReplaced(now, conf), plan.Edited) // a node that has joined stays
	c := Replacement("Take back change "+version, live, want)
	c.Notes = slices.Concat(notes, c.Untried(), c.Failbacks())
	first, err := c.StopDropped(at)
	if first == nil {
		return c, err
	}
	first.goal, first.Guarded, first.Objections = want, true, c.Objections
	first.Notes = []string{fmt.Sprintf("This is the first of two steps. The second takes back change %s, and removes what is stopped here.", version)}
	return first, nil
}

// Prepares reports whether the change is only the first step of a request, which is to be worked out again afterwards.
func (c *Change) Prepares() bool { return c.goal != nil }

// undoer merges towards a former document.
type undoer struct{ former *cib.Element }

// added reports whether a resource has the members that the change gave it, and the change has added them all.
func (u undoer) added(after, live *cib.Element) bool {
	return isResource(live) && slices.EqualFunc(resourcesIn(after), resourcesIn(live), func(a, b *cib.Element) bool {
		_, err := Find(u.former, a.ID())
		return err != nil && a.ID() == b.ID()
	})
}

// undone merges three versions of an element, each nil where it does not exist. If that is
// impossible, it returns the element that both changes have touched.
func (u undoer) undone(before, after, live *cib.Element) (result, conflict *cib.Element) {
	switch {
	case cib.Equal(before, after), cib.Equal(before, live):
		return live, nil
	case cib.Equal(after, live):
		return before, nil
	case after == nil, live == nil:
		return nil, cmp.Or(live, after)
	case before == nil && u.added(after, live):
		return nil, nil // its later settings go with it
	case before == nil && holdsSettings(live): // it stays for what has been put into it since
		return u.undone(after.WithChildren(), after, live)
	case before == nil, !live.IsElement():
		return nil, live
	}
	result = live
	for _, a := range slices.Concat(before.Attrs, after.Attrs) {
		old, existed := before.Lookup(a.Name)
		switch now := live.Get(a.Name); {
		case old == after.Get(a.Name), old == now:
		case now != after.Get(a.Name):
			return nil, live
		case existed:
			result = result.WithAttr(a.Name, old)
		default:
			result = result.WithoutAttr(a.Name)
		}
	}
	children, conflict := u.undoneChildren(before, after, live)
	return result.WithChildren(children...), conflict
}

// holdsSettings reports whether the children of an element have a meaning without each other.
func holdsSettings(e *cib.Element) bool {
	return strings.HasSuffix(e.Name, "_attributes") || strings.HasSuffix(e.Name, "_defaults") || e.Name == "cluster_property_set" || e.Name == "operations"
}

func (u undoer) undoneChildren(before, after, live *cib.Element) (children []*cib.Element, conflict *cib.Element) {
	oldKeys, old := keyed(before)
	newKeys, made := keyed(after)
	keys, now := keyed(live)
	within := func(keys []childKey, other map[childKey]*cib.Element) []childKey {
		return slices.DeleteFunc(slices.Clone(keys), func(k childKey) bool { return other[k] == nil })
	}
	if !slices.Equal(within(oldKeys, made), within(newKeys, old)) { // the order of a group's members counts
		if !slices.Equal(keys, newKeys) {
			return nil, live
		}
		keys = slices.Concat(oldKeys, slices.DeleteFunc(keys, func(k childKey) bool { return old[k] != nil }))
	}
	at := 0
	for _, k := range oldKeys { // what comes back follows its former predecessor
		if i := slices.Index(keys, k); i >= 0 {
			at = i + 1
		} else {
			keys, at = slices.Insert(keys, at, k), at+1
		}
	}
	for _, k := range keys {
		child, conflict := u.undone(old[k], made[k], now[k])
		if conflict != nil {
			return nil, conflict
		}
		if child != nil {
			children = append(children, child)
		}
	}
	return children, nil
}

// childKey names a child in all versions of its parent; nth counts those without an id.
type childKey struct {
	name, id string
	nth      int
}

func keyed(e *cib.Element) (keys []childKey, children map[childKey]*cib.Element) {
	children = map[childKey]*cib.Element{}
	for _, child := range e.Children {
		k := childKey{name: child.Name, id: child.ID()}
		for children[k] != nil {
			k.nth++
		}
		keys, children[k] = append(keys, k), child
	}
	return keys, children
}
