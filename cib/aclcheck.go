package cib

import (
	"fmt"
	"slices"
)

// MayChange tells whether the user may make one document of another; if not,
// the error wraps ErrDenied and names the element and the permission.
//
// Whatever is created, changed, moved or removed needs write access where it was and
// where it ends up; permissions are those of the old document. A new element without
// attributes besides its id is exempt on the way to a permitted one, so that a permission
// for nvpairs suffices where their set does not exist yet. No element may become more
// accessible than it was. A change of the roles or of enable-acl needs write access to
// all of the section acls.
func (a *ACL) MayChange(before, after *Element) error {
	if a.unlimited || before == after {
		return nil
	}
	c := &aclCheck{acl: a, root: before, before: a.marks(before)}
	if before.Name != after.Name {
		return a.refuse("/"+before.Name, c.before[before], c.before[before].below(AccessDeny))
	}
	c.after = a.marksAfter(before, after)
	c.pair("/"+before.Name, before, after, AccessDeny, AccessDeny)
	if c.err == nil && c.widens {
		return fmt.Errorf("%w: the change would give the user %s access to more than it has", ErrDenied, a.account.Name)
	}
	acls := before.Path("configuration", "acls")
	if c.err == nil && (!ACLEnabled(after) || !Equal(acls, after.Path("configuration", "acls"))) && !c.writable(acls) {
		return fmt.Errorf("%w: the user %s may not change roles or enable-acl: that needs write access to all of /cib/configuration/acls", ErrDenied, a.account.Name)
	}
	return c.err
}

// marksAfter is marks for a changed document. A permission by reference grants nothing for a
// new element: it might have taken the id of one of another kind.
func (a *ACL) marksAfter(before, after *Element) map[*Element]mark {
	stays := map[*Element]bool{}
	var follow func(o, n *Element)
	follow = func(o, n *Element) {
		stays[n] = true
		for i, was := range partners(o, n) {
			if was != nil {
				follow(was, n.Children[i])
			}
		}
	}
	if slices.ContainsFunc(a.permissions, func(p permission) bool { return p.reference != "" }) {
		follow(before, after)
	}
	return a.marksWhere(after, func(e *Element, p *permission) bool { return p.reference == "" || p.kind == AccessDeny || stays[e] })
}

// MayWrite tells whether the user may change attributes of the root.
func (a *ACL) MayWrite(root *Element) error {
	if a.unlimited {
		return nil
	}
	m := a.marks(root)[root]
	if access := m.below(AccessDeny); access != AccessWrite {
		return a.refuse("/"+root.Name, m, access)
	}
	return nil
}

func (a *ACL) refuse(path string, m mark, access Access) error {
	why := a.held()
	if access == AccessDeny && m.by != nil {
		why = m.by.String() + " denies it"
	}
	return fmt.Errorf("%w: the user %s may not change %s: %s", ErrDenied, a.account.Name, path, why)
}

type aclCheck struct {
	acl           *ACL
	root          *Element // before the change
	before, after map[*Element]mark
	access        map[*Element]Access // before the change; made on first use
	widens        bool
	err           error
}

func (c *aclCheck) need(path string, m mark, access Access) bool {
	if c.err == nil && access != AccessWrite {
		c.err = c.acl.refuse(path, m, access)
	}
	return c.err == nil
}

// writable tells whether the user may write an element of the old document and all below it.
func (c *aclCheck) writable(e *Element) bool {
	if c.access == nil {
		c.access = c.acl.Access(c.root)
	}
	return e != nil && e.Walk(func(x *Element) bool { return c.access[x] == AccessWrite })
}

// pair compares an element with what became of it; the parents' access is
// given for both documents.
func (c *aclCheck) pair(path string, o, n *Element, parentOld, parentNew Access) {
	old, fresh := c.before[o].below(parentOld), c.after[n].below(parentNew)
	c.widens = c.widens || fresh != old && (old == AccessDeny || fresh == AccessWrite)
	if o == n {
		for _, child := range o.Children {
			c.pair("", child, child, old, fresh)
		}
		return
	}
	changed := func() bool { return c.need(path, c.before[o], old) && c.need(path, c.after[n], fresh) }
	if !sameAttrs(o, n) && changed() && o.Get("id-ref") != n.Get("id-ref") {
		c.refers(path, n)
	}
	was, stays := partners(o, n), map[*Element]bool{}
	for _, child := range was {
		stays[child] = true
	}
	for _, child := range o.Children {
		switch {
		case stays[child]:
		case !child.IsElement():
			changed()
		case c.need(pathOf(path, child), c.before[child], c.before[child].below(old)) && !c.writable(child):
			c.err = fmt.Errorf("%w: the user %s may not remove %s: it contains what the user may not change", ErrDenied, c.acl.account.Name, pathOf(path, child))
		}
	}
	movable := func(child *Element) bool {
		return child == nil || !stays[child] || c.before[child].below(old) == AccessWrite
	}
	if !slices.Equal(slices.DeleteFunc(slices.Clone(o.Children), movable), slices.DeleteFunc(slices.Clone(was), movable)) {
		c.need(path, mark{}, AccessRead)
	}
	for i, child := range n.Children {
		switch {
		case was[i] != nil:
			c.pair(pathOf(path, child), was[i], child, old, fresh)
		case child.IsElement():
			c.created(pathOf(path, child), child, fresh)
		default:
			changed()
		}
	}
}

func (c *aclCheck) created(path string, e *Element, parent Access) {
	access := c.after[e].below(parent)
	container := isBare(e) && len(e.Children) > 0 && (access != AccessDeny || c.after[e].by == nil)
	if !container && c.need(path, c.after[e], access) {
		c.refers(path, e)
	}
	for _, child := range e.Children {
		if child.IsElement() {
			c.created(pathOf(path, child), child, access)
		} else {
			c.need(path, c.after[e], access)
		}
	}
}

// refers judges an id-ref, which puts a copy of another element in the place of this one.
func (c *aclCheck) refers(path string, e *Element) {
	ref := e.Get("id-ref")
	if ref == "" {
		return
	}
	if target := findObject(c.root, New(e.Name, "id", ref)); target != nil && !c.writable(target) {
		c.err = fmt.Errorf("%w: the user %s may not change %s: id-ref needs write access to what it names", ErrDenied, c.acl.account.Name, path)
	}
}

// partners returns for each child of n the child of o that it was, or nil for a new one. Those
// that are not the very same are paired by tag and id, in their order.
func partners(o, n *Element) []*Element {
	if o == n {
		return slices.Clone(o.Children)
	}
	type key struct{ name, id, text string }
	was, free := make([]*Element, len(n.Children)), map[*Element]bool{}
	for _, c := range o.Children {
		free[c] = true
	}
	for i, c := range n.Children {
		if free[c] {
			was[i], free[c] = c, false
		}
	}
	waiting := map[key][]*Element{}
	for _, c := range o.Children {
		if k := (key{c.Name, c.ID(), c.Text}); free[c] {
			waiting[k] = append(waiting[k], c)
		}
	}
	for i, c := range n.Children {
		if k := (key{c.Name, c.ID(), c.Text}); was[i] == nil && len(waiting[k]) > 0 {
			was[i], waiting[k] = waiting[k][0], waiting[k][1:]
		}
	}
	return was
}

func pathOf(parent string, c *Element) string { return childPath(parent, c, c.Name) }

func isBare(e *Element) bool {
	return len(e.Attrs) == 0 || len(e.Attrs) == 1 && e.Attrs[0].Name == "id"
}

func sameAttrs(a, b *Element) bool {
	if len(a.Attrs) != len(b.Attrs) {
		return false
	}
	for _, at := range a.Attrs {
		if v, ok := b.Lookup(at.Name); !ok || v != at.Value {
			return false
		}
	}
	return true
}
