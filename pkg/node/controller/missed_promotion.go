package controller

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// An instance of a promotable clone may run on without quorum, and then misses the promotion of another one.
// Its history says which primaries it knew, so that the policy engine can tell when its node is back.

// notePrimaries marks the active instances when quorum is lost.
func (m *Machine) notePrimaries() {
	if m.rules == nil {
		return
	}
	status := m.knownStatus()
	for _, id := range m.hist.names() {
		rsc := m.hist.rsc[id]
		if m.rules.Resources[cib.BaseID(id)].Demote == 0 || !mayBeActive(rsc) || lastOp(rsc).Get(pengine.KnownPrimariesAttribute) != "" {
			continue
		}
		primaries := slices.DeleteFunc(slices.Sorted(maps.Keys(status)), func(node string) bool {
			return !slices.ContainsFunc(resourcesOf(status[node]), func(other *cib.Element) bool {
				return cib.BaseID(other.ID()) == cib.BaseID(id) && leavesPromoted(lastOp(other))
			})
		})
		m.markInstance(id, pengine.KnownPrimariesAttribute, cmp.Or(strings.Join(primaries, " "), "-"))
	}
}

// followPrimaries keeps the mark over a demotion without quorum, and removes it once the instance is in touch again.
func (m *Machine) followPrimaries(r *lrmcore.Result) {
	switch op := &r.Op; {
	case op.Name == "demote" && op.TransitionKey == ownKey:
		m.markInstance(op.Resource, pengine.KnownPrimariesAttribute, m.cfg.Self)
	case notifiesPromotion(op.Params, "post"):
		m.markInstance(op.Resource, pengine.LastPrimariesAttribute, strings.TrimSpace(op.Params["CRM_meta_notify_promote_uname"]))
		fallthrough
	case notifiesPromotion(op.Params, "pre"), op.Interval > 0 && op.Params["CRM_meta_notify"] != "true" && m.view.Quorum && m.admitted:
		m.markInstance(op.Resource, pengine.KnownPrimariesAttribute, "")
	}
}

// markInstance sets an attribute of the last result of a resource, or removes it for "".
func (m *Machine) markInstance(resource, attribute, nodes string) {
	rsc := m.hist.rsc[resource]
	if rsc == nil {
		return
	}
	last := lastOp(rsc)
	switch {
	case last == nil || last.Get(attribute) == nodes:
	case nodes == "":
		m.hist.set(rsc.WithReplaced(last, last.WithoutAttr(attribute)))
	default:
		m.hist.set(rsc.WithReplaced(last, last.WithAttr(attribute, nodes)))
	}
}
