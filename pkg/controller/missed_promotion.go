package controller

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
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
		if m.rules.Resources[configuredName(id)].Demote == 0 || !mayBeActive(rsc) || lastOp(rsc).Get(pengine.KnownPrimariesAttribute) != "" {
			continue
		}
		primaries := slices.DeleteFunc(slices.Sorted(maps.Keys(status)), func(node string) bool {
			return !slices.ContainsFunc(resourcesOf(status[node]), func(other *cib.Element) bool {
				return configuredName(other.ID()) == configuredName(id) && leavesPromoted(lastOp(other))
			})
		})
		m.setKnownPrimaries(id, cmp.Or(strings.Join(primaries, " "), "-"))
	}
}

// followPrimaries keeps the mark over a demotion without quorum, and removes it once the instance is in touch again.
func (m *Machine) followPrimaries(r *lrm.Result) {
	switch op := &r.Op; {
	case op.Name == "demote" && op.TransitionKey == ownKey:
		m.setKnownPrimaries(op.Resource, m.cfg.Self)
	case notifiesPromotion(op.Params, "pre"), notifiesPromotion(op.Params, "post"), op.Interval > 0 && m.view.Quorum && m.admitted:
		m.setKnownPrimaries(op.Resource, "")
	}
}

func (m *Machine) setKnownPrimaries(resource, nodes string) {
	rsc := m.hist.rsc[resource]
	if rsc == nil {
		return
	}
	last := lastOp(rsc)
	switch {
	case last == nil || last.Get(pengine.KnownPrimariesAttribute) == nodes:
	case nodes == "":
		m.hist.set(rsc.WithReplaced(last, last.WithoutAttr(pengine.KnownPrimariesAttribute)))
	default:
		m.hist.set(rsc.WithReplaced(last, last.WithAttr(pengine.KnownPrimariesAttribute, nodes)))
	}
}
