package pengine

import "slices"

// ForgottenAttribute of an lrm_resource without results tells that a cleanup has erased the
// history of a resource that may be active. It is probed whatever resource-discovery says.
const ForgottenAttribute = "quorate-forgotten"

// forgottenOn reports whether a resource, or a part of it, has that mark on a node.
func (r *resource) forgottenOn(n *node) bool {
	if len(n.forgotten) == 0 {
		return false
	}
	return n.forgotten[r.id] || n.forgotten[baseID(r.id)] || slices.ContainsFunc(r.children, func(c *resource) bool { return c.forgottenOn(n) })
}
