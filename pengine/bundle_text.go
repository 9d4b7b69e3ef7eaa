package pengine

import (
	"fmt"
	"slices"
)

// bundle writes a bundle as the tools list it: a line for each container, which
// shows what is inside.
func (l *lister) bundle(r *resource, indent string) bool {
	set, unique, managed := "", "", ""
	if r.cloneMax > 1 {
		set = " set"
	}
	if r.is(rUnique) {
		unique = " (unique)"
	}
	if !r.is(rManaged) {
		managed = " (unmanaged)"
	}
	replicas := slices.DeleteFunc(slices.Clone(r.bundle.replicas), func(rep *replica) bool {
		n := rep.container.current()
		unwanted := l.o.Resource != nil && !l.o.Detail && !l.itself(r) && !slices.ContainsFunc(rep.parts(), l.below)
		return unwanted || l.o.Node != nil && n != nil && !l.o.Node(n.uname)
	})
	if len(replicas) == 0 && len(r.bundle.replicas) > 0 {
		return false
	}
	fmt.Fprintf(l.w, "%s* Container bundle%s: %s [%s]%s%s:\n", indent, set, r.id, r.bundle.image, unique, managed)
	parts := l.o.Detail || l.o.Resource != nil && !l.itself(r)
	for _, rep := range replicas {
		if parts {
			l.replica(r, rep, indent+"  ")
			continue
		}
		x, name := rep.shown()
		fmt.Fprintf(l.w, "%s  * %s\n", indent, l.primitiveLine(x, name, rep.container.current(), !l.o.NoNodes))
	}
	return true
}

// replica writes what one container of a bundle is made of.
func (l *lister) replica(r *resource, rep *replica, indent string) {
	all := l.o.Resource == nil || l.itself(r)
	if len(r.bundle.replicas) > 1 {
		fmt.Fprintf(l.w, "%s* Replica[%d]\n", indent, rep.offset)
	}
	for _, x := range rep.parts() {
		if all || l.below(x) {
			l.resource(x, indent+"  ")
		}
	}
}

// parts are the resources of a replica, in the order in which they are shown.
func (rep *replica) parts() (out []*resource) {
	for _, x := range []*resource{rep.addr, rep.child, rep.container, rep.conn} {
		if x != nil {
			out = append(out, x)
		}
	}
	return out
}

// replica is the one of a bundle that a resource is a part of, or nil.
func (r *resource) replica() *replica {
	b := r.parent
	if b != nil && b.bundle == nil {
		b = b.parent
	}
	if b == nil || b.bundle == nil {
		return nil
	}
	for _, rep := range b.bundle.replicas {
		if slices.Contains(rep.parts(), r) {
			return rep
		}
	}
	return nil
}

// containerNodes are the nodes on which a bundle has containers; with guests also those
// that the containers are.
func (r *resource) containerNodes(guests bool) (out []*node) {
	for _, rep := range r.bundle.replicas {
		out = append(out, rep.container.running...)
		if guests && rep.child != nil {
			out = append(out, rep.child.running...)
		}
	}
	return out
}

// shown is the resource that stands for a replica, and under which name.
func (rep *replica) shown() (*resource, string) {
	x := rep.child
	if x == nil {
		x = rep.container
	}
	name := rep.container.id
	if rep.conn != nil {
		name = rep.conn.id
	}
	if rep.ip != "" {
		name += " (" + rep.ip + ")"
	}
	return x, name
}
