package nodecore

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// announceUnits tells the executor what systemd must leave to the cluster.
func (n *Node) announceUnits() {
	if n.cfg.Units != nil && n.root != nil {
		n.cfg.Units(n.rules.Units(n.maintenance))
	}
}

// pulledResources has [lrmcore.Op.PullsIn] for each active unit.
type pulledResources map[string][]string

// note takes a result, and reports whether it has changed anything.
func (p pulledResources) note(r *lrmcore.Result) bool {
	id := cib.BaseID(r.Op.Resource)
	before := p[id]
	switch {
	case r.Refused:
	case r.Op.Name == "stop" && r.Succeeded(), r.Op.Interval == 0 && r.RC == lrmcore.NotRunning:
		delete(p, id)
	case len(r.Op.PullsIn) > 0:
		p[id] = r.Op.PullsIn
	}
	return !slices.Equal(before, p[id])
}

// unordered describes the first dependency that only systemd knows, or returns "".
func (p pulledResources) unordered(rules *exclusion.Rules) string {
	for _, id := range slices.Sorted(maps.Keys(p)) {
		for _, other := range p[id] {
			if _, known := rules.Resources[other]; known && !rules.Needs(id, other) && !rules.Needs(other, id) {
				return fmt.Sprintf("the unit of %s depends on %s, but the cluster does not order them, so a move can fail or get the node fenced; prevent that with: quorate resource set %[1]s --after %[2]s --with %[2]s", id, other)
			}
		}
	}
	return ""
}
