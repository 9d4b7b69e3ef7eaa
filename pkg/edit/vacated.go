package edit

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// Vacates reports whether all resources are to leave a node.
func (c *Change) Vacates(node string) bool { return c.vacated != "" && node == c.vacated }

// Occupants returns the primitives that are active on the node that the change vacates, or migrating to it.
func (c *Change) Occupants(res *pengine.Result) map[string]bool {
	ids := map[string]bool{}
	if n := res.FindNode(c.vacated); c.vacated != "" && n.OK() {
		for _, r := range n.Running() {
			ids[r.XMLID()] = true
		}
	}
	for _, op := range c.Incoming(res) {
		ids[op.Resource] = true
	}
	return ids
}

// Incoming returns the unfinished migrations to the node that the change vacates. No plan shows them.
func (c *Change) Incoming(res *pengine.Result) (ops []Operation) {
	n := res.FindNode(c.vacated)
	if c.vacated == "" || !n.OK() || !n.Online() {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(n.Attrs())) {
		if id, ok := strings.CutPrefix(name, pengine.IncomingPrefix); ok {
			ops = append(ops, Operation{"migrate_from", cib.BaseID(id), n.Name()})
		}
	}
	return ops
}
