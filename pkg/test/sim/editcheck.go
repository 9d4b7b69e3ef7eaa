package sim

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// The rule for edits is judged without the product's epochs: of two definitions that no configuration
// has had together, the later one must not start while the earlier one is active.

// definition is a primitive's id with the value that the verb "change" gave it last.
type definition struct{ id, revision string }

// revisionParam is the parameter that holds that value.
const revisionParam = "revision"

func definitionOf(op *lrmcore.Op) definition {
	return definition{op.Resource, op.Params[revisionParam]}
}

// configured is the definition of a primitive, which may be nil.
func configured(p *cib.Element) definition {
	for _, set := range p.All("instance_attributes") {
		for _, nv := range set.All("nvpair") {
			if nv.Get("name") == revisionParam {
				return definition{p.ID(), nv.Get("value")}
			}
		}
	}
	return definition{id: p.ID()}
}

// noteConfiguration takes one that some node has applied.
func (c *checker) noteConfiguration(root *cib.Element) {
	var all []definition
	primitivesThat(root, func(p *cib.Element) bool { all = append(all, configured(p)); return false })
	if len(all) > 0 && !slices.ContainsFunc(c.configurations, func(old []definition) bool { return slices.Equal(old, all) }) {
		c.configurations = append(c.configurations, all)
	}
}

// replaces reports whether one definition first came after another, and never beside it.
func (c *checker) replaces(later, earlier definition) bool {
	first := func(d definition) int {
		return slices.IndexFunc(c.configurations, func(all []definition) bool { return slices.Contains(all, d) })
	}
	return first(earlier) >= 0 && first(earlier) < first(later) && !slices.ContainsFunc(c.configurations, func(all []definition) bool {
		return slices.Contains(all, later) && slices.Contains(all, earlier)
	})
}

// startingAs checks the start of a service against all others. I6 does that for the service itself.
func (c *checker) startingAs(i *instance, d definition) {
	exclusive := func(r *resource) bool { return !r.shared && !r.served && !r.address }
	if i.runsAs = d; !exclusive(i.rsc) || c.unsafe {
		return
	}
	for _, n := range c.s.nodes {
		for _, o := range n.instances() {
			if o.rsc != i.rsc && exclusive(o.rsc) && o.busy() && !n.still && !c.excused(o) && !n.survivesALie(o.rsc) && c.replaces(d, o.runsAs) {
				c.s.fail("edit", "%s begins to start on %s after an edit, while %s runs %s as it was before", i.rsc.name, i.n.name, n.name, o.rsc.name)
			}
		}
	}
}
