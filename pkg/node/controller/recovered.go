package controller

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// withRecoveryBy marks the failure that an operation has overcome, when a demotion replaces that
// operation in the history. The policy engine would otherwise recover the instance once more.
func withRecoveryBy(replaced *cib.Element, ops []*cib.Element) []*cib.Element {
	if !slices.Contains([]string{"start", "promote"}, replaced.Get("operation")) || replaced.Get("rc-code") != "0" || replaced.Get("op-status") != "0" {
		return ops
	}
	return mapElements(ops, func(op *cib.Element) *cib.Element {
		if strings.HasSuffix(op.ID(), "_last_failure_0") && number(op.Get("call-id")) < number(replaced.Get("call-id")) {
			return op.WithAttr(pengine.RecoveredAttribute, "true")
		}
		return op
	})
}

// leavesPromotionOpen reports whether an action has recovered an instance from a failed promotion while
// a primary may be missing. The plan of a recovery never promotes that instance, so another must follow.
func (m *Machine) leavesPromotionOpen(a *pengine.GraphAction) bool {
	if a.Kind != pengine.RscOp || a.Primitive == nil || a.Operation != "start" && a.Operation != "demote" {
		return false
	}
	n := m.dc.byName(a.Node)
	return n != nil && n.hist.failure(a.Primitive.ID).Get("operation") == "promote" &&
		(!m.hasPrimary(a.Primitive.ID) || number(a.Param("CRM_meta_promoted_max")) > 1)
}
