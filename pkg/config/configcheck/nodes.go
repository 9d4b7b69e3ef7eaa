package configcheck

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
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

// nodeModes finds misspellings of the node attributes that take a node out of service.
func (c *checker) nodeModes() {
	modes := []string{"standby", "maintenance"}
	for _, n := range c.config.First("nodes").All("node") {
		for _, p := range c.pairs(n.All("instance_attributes")...) {
			if hint := didYouMean(p.name, modes); hint != "" && !slices.Contains(modes, p.name) {
				c.add(diag.Warning, n, p.at, "the attribute %.60q of %s has no effect of its own%s", p.name, n.Get("uname"), hint)
			}
		}
	}
}

// nodeNames returns the names of the cluster nodes and of the remote nodes that resources
// define, or none while no node has joined.
func (c *checker) nodeNames() (names []string) {
	for _, n := range c.config.First("nodes").All("node") {
		names = append(names, strings.ToLower(n.Get("uname")))
	}
	if len(names) == 0 {
		return nil
	}
	c.config.First("resources").Walk(func(e *cib.Element) bool {
		if e.Name == "primitive" && e.Get("type") == "remote" {
			names = append(names, strings.ToLower(e.ID()))
		} else if e.Get("name") == "remote-node" {
			names = append(names, strings.ToLower(e.Get("value")))
		}
		return true
	})
	return names
}

// nodeName notes a name that no node has. Such a node may yet join.
func (c *checker) nodeName(object, at *cib.Element, node string) {
	if node == "" || len(c.nodes) == 0 || slices.Contains(c.nodes, strings.ToLower(node)) {
		return
	}
	c.add(diag.Info, object, at, "there is no cluster node %.60q%s", node, didYouMean(node, c.nodes))
	c.found[len(c.found)-1].UnknownNode = node
}

// locations finds constraints that apply to no node or no resource.
func (c *checker) locations() {
	cloneOf := map[string]string{}
	for _, clone := range c.config.First("resources").All("clone") {
		for _, group := range clone.All("group") {
			for _, p := range group.All("primitive") {
				cloneOf[p.ID()] = clone.ID()
			}
		}
	}
	for _, l := range c.config.First("constraints").All("rsc_location") {
		if clone := cloneOf[l.Get("rsc")]; clone != "" {
			c.add(diag.Warning, l, l, "on a member of a cloned group it does not keep new instances from starting; put it on the clone %s", clone)
		}
		c.nodeName(l, l, l.Get("node"))
		l.Walk(func(e *cib.Element) bool {
			if op := e.Get("operation"); e.Get("attribute") == "#uname" && (op == "eq" || op == "ne") && e.Get("value-source") == "" {
				c.nodeName(l, e, e.Get("value"))
			}
			return true
		})
		if _, err := regexp.CompilePOSIX(strings.TrimPrefix(l.Get("rsc-pattern"), "!")); err != nil {
			c.add(diag.Error, l, l, "its rsc-pattern cannot be read, so it is ignored: %.200v", err)
		}
	}
}

// fencingLevels finds levels that cannot succeed because a device does not exist.
func (c *checker) fencingLevels() {
	for _, l := range c.config.First("fencing-topology").All("fencing-level") {
		c.nodeName(l, l, l.Get("target"))
		for id := range strings.SplitSeq(l.Get("devices"), ",") {
			if id = strings.TrimSpace(id); id != "watchdog" && c.byID("primitive", id) == nil {
				c.add(diag.Error, l, l, "there is no fence device %.60q, so the level cannot succeed", id)
			}
		}
	}
}
