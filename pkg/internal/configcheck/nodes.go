package configcheck

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/diag"
)

// NodeClashes finds nodes that share an id or a name.
func NodeClashes(root *cib.Element) []Finding {
	var c checker
	byID, byName := map[string]*cib.Element{}, map[string]*cib.Element{}
	for _, n := range root.Path("configuration", "nodes").All("node") {
		name := strings.ToLower(n.Get("uname"))
		if other := byID[n.ID()]; other != nil {
			c.add(diag.Error, n, n, "%s and %s have the same id; give each node its own", other.Get("uname"), n.Get("uname"))
		} else if other := byName[name]; other != nil && name != "" {
			c.add(diag.Error, n, n, "the name %s is also that of node %s; remove one of the two", n.Get("uname"), other.ID())
		}
		byID[n.ID()], byName[name] = n, n
	}
	return c.found
}

// locations finds constraints on unknown nodes. Such a node may yet join.
func (c *checker) locations() {
	var names []string
	for _, n := range c.config.First("nodes").All("node") {
		names = append(names, strings.ToLower(n.Get("uname")))
	}
	for _, l := range c.config.First("constraints").All("rsc_location") {
		node := l.Get("node")
		if node != "" && len(names) > 0 && !slices.Contains(names, strings.ToLower(node)) && c.byID("primitive", node) == nil {
			c.add(diag.Info, l, l, "there is no cluster node %q%s", node, didYouMean(node, names))
		}
	}
}
