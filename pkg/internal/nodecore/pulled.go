package nodecore

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

// UnitOwners is [lrm.Config.UnitOwners]. Any goroutine may call it.
func (n *Node) UnitOwners(resource string) map[string]lrm.UnitOwner {
	if rules := n.Rules(); rules != nil {
		return rules.UnitOwners(exclusion.Base(resource))
	}
	return nil
}

// pulledResources has [lrm.Op.PullsIn] for each active unit.
type pulledResources map[string][]string

// note takes a result, and reports whether it has changed anything.
func (p pulledResources) note(r *lrm.Result) bool { return noteWhileActive(p, r, r.Op.PullsIn) }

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
