package member

import (
	"strconv"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

// Requirements returns, by primitive, the primitives that must be active while it
// is: those before it in its ordered group, and those that an ordering of starts or
// promotions names. A stop of everything goes the other way round. Names are
// those of the configuration, without the number of an instance; rules are not
// evaluated.
func Requirements(root *cib.Element) map[string][]string { return exclusion.Requirements(root) }

// Demotable returns the primitives that are only demoted when the right to run
// ends, because the policy without quorum is demote: those of promotable clones
// that may run on every node. An address is none of them, wherever it stands.
func Demotable(root *cib.Element) (out []string) {
	if Policy(root) != PolicyDemote {
		return nil
	}
	nodes := len(root.Path("configuration", "nodes").All("node"))
	for _, c := range root.Path("configuration", "resources").Children {
		if c.Name != "clone" && c.Name != "master" || !everywhere(c, nodes) {
			continue
		}
		c.Walk(func(e *cib.Element) bool {
			if e.Name == "primitive" && !agents.IsAddress(e.Get("class"), e.Get("provider"), e.Get("type")) {
				out = append(out, e.ID())
			}
			return true
		})
	}
	return out
}

// everywhere reports whether a clone is promotable and may have an instance on
// each node: then one more that stays is none too many.
func everywhere(c *cib.Element, nodes int) bool {
	promotable, limit := c.Name == "master", nodes
	for _, set := range c.All("meta_attributes") {
		for _, nv := range set.All("nvpair") {
			switch v := nv.Get("value"); nv.Get("name") {
			case "promotable":
				promotable = promotable || yes(v)
			case "globally-unique":
				if yes(v) {
					return false
				}
			case "clone-max":
				if n, err := strconv.Atoi(v); err == nil {
					limit = n
				}
			}
		}
	}
	return promotable && limit >= nodes
}
