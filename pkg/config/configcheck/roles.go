package configcheck

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
)

// rolelessAddresses finds an address that should follow the primary of a promotable clone and may stay with any instance.
func (c *checker) rolelessAddresses() {
	for _, e := range c.config.First("constraints").All("rsc_colocation") {
		clone, address := c.byID("clone", e.Get("with-rsc")), e.Get("rsc")
		if promotable, _ := cib.ParseBool(c.metaValue(clone, "promotable")); !promotable {
			clone = c.byID("master", e.Get("with-rsc"))
		}
		score, _ := cib.ParseScore(e.Get("score"))
		if role := e.Get("with-rsc-role"); clone == nil || score <= 0 || role != "" && role != "Started" || e.Get("node-attribute") != "" || !c.hasAddress(address) || c.placedOtherwise(address, e) {
			continue
		}
		if c.followsPromotion(address, clone) || c.hasLonePrimary(clone) {
			c.add(diag.Warning, e, e, `%s may run beside any instance of %s, so its clients may reach one that is not promoted; add with-rsc-role="Promoted"`, address, clone.ID())
		}
	}
}

func (c *checker) metaValue(e *cib.Element, names ...string) string {
	for _, p := range c.pairs(e.All("meta_attributes")...) {
		if slices.Contains(names, p.name) {
			return p.value
		}
	}
	return ""
}

// hasAddress reports whether a resource is an address, or a group with one.
func (c *checker) hasAddress(id string) bool {
	return slices.ContainsFunc(append(c.byID("group", id).All("primitive"), c.byID("primitive", id)), func(e *cib.Element) bool {
		return e != nil && agents.IsAddress(e.Get("class"), e.Get("provider"), e.Get("type"))
	})
}

// placedOtherwise reports whether something beside a colocation may tie a resource to a role,
// such as a rule that reads an attribute which the agent sets.
func (c *checker) placedOtherwise(id string, colocation *cib.Element) bool {
	ids := []string{id}
	c.config.First("resources").Walk(func(e *cib.Element) bool {
		if members := e.All("primitive"); e.Name == "group" && (e.ID() == id || slices.Contains(members, c.byID("primitive", id))) {
			ids = append(ids, e.ID())
			for _, m := range members {
				ids = append(ids, m.ID())
			}
		}
		return true
	})
	names := func(e *cib.Element, attribute string) bool { return slices.Contains(ids, e.Get(attribute)) }
	return !c.config.Walk(func(e *cib.Element) bool {
		switch e.Name {
		case "rsc_colocation":
			return e == colocation || !names(e, "rsc") && !(names(e, "with-rsc") && e.Get("rsc-role") != "")
		case "rsc_location":
			return e.First("rule") == nil || !names(e, "rsc") && e.Get("rsc-pattern") == ""
		case "resource_ref", "obj_ref":
			return !names(e, "id")
		}
		return true
	})
}

func (c *checker) followsPromotion(id string, clone *cib.Element) bool {
	return slices.ContainsFunc(c.config.First("constraints").All("rsc_order"), func(o *cib.Element) bool {
		return o.Get("first") == clone.ID() && o.Get("first-action") == "promote" && o.Get("then") == id
	})
}

// hasLonePrimary reports whether a clone has an instance for every node and one primary that no address follows.
// Where one does, a further address may be meant for readers.
func (c *checker) hasLonePrimary(clone *cib.Element) bool {
	if most := c.metaValue(clone, "promoted-max", "master-max"); most != "" && most != "1" || len(c.nodes) < 2 {
		return false
	}
	if most, err := strconv.Atoi(c.metaValue(clone, "clone-max")); err == nil && most < len(c.nodes) {
		return false
	}
	return !slices.ContainsFunc(c.config.First("constraints").All("rsc_colocation"), func(e *cib.Element) bool {
		return e.Get("with-rsc") == clone.ID() && slices.Contains([]string{"Promoted", "Master"}, e.Get("with-rsc-role")) && c.hasAddress(e.Get("rsc"))
	})
}
