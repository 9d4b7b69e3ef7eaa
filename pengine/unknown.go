package pengine

import "slices"

// IncomingPrefix and a resource name the transient attribute that the target of a live migration
// has until that ends. Its value is the agent.
const IncomingPrefix = "#incoming-"

// mayRunOn reports whether a primitive in r that is active nowhere may be active on a lost node, of which
// the DC knows too little, or on the target of a migration. That changes what is shown, and no decision.
func (s *scheduler) mayRunOn(r *resource, n *node) bool {
	switch {
	case !n.online && n.state.Get(UnreleasedAttribute) == "":
		return false
	case r.variant != primitiveVariant:
		return slices.ContainsFunc(r.children, func(c *resource) bool { return s.mayRunOn(c, n) })
	case n.online:
		return len(r.running) == 0 && n.attrs[IncomingPrefix+r.xml.ID()] != ""
	}
	// What is disabled is not started, so it is not in doubt at every loss of a DC.
	return len(r.running) == 0 && parseRole(r.meta["target-role"]) != roleStopped && s.historyOf(n, r.xml.ID()).Get(UnreleasedAttribute) != ""
}

// unknownNodes names the nodes for which mayRunOn is true.
func (s *scheduler) unknownNodes(r *resource) (names []string) {
	for _, n := range s.nodes {
		if s.mayRunOn(r, n) {
			names = append(names, n.uname)
		}
	}
	return names
}

// inactive reports whether nothing of a resource is active, or may be.
func (s *scheduler) inactive(r *resource) bool { return !r.active(false) && s.unknownNodes(r) == nil }

// UnknownOn names the nodes that may run it, or a part of it, although no history says so.
func (r Resource) UnknownOn() []string { return r.s.unknownNodes(r.r) }
