package nodecore

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

// unitMounts has, for each active unit, the devices that systemd mounts for it.
type unitMounts map[string][]string

// note takes a result, and reports whether it has changed anything.
func (m unitMounts) note(r *lrm.Result) bool {
	return noteWhileActive(m, r, slices.Sorted(maps.Keys(r.Op.Devices)))
}

// noteWhileActive keeps a list from a result until its primitive has stopped, and reports a change.
func noteWhileActive(m map[string][]string, r *lrm.Result, list []string) bool {
	id := exclusion.Base(r.Op.Resource)
	before := m[id]
	switch {
	case r.Refused:
	case r.Op.Name == "stop" && r.Succeeded(), r.Op.Interval == 0 && r.RC == lrm.NotRunning:
		delete(m, id)
	case len(list) > 0:
		m[id] = list
	}
	return !slices.Equal(before, m[id])
}

// unordered describes units that share a mount although none of them is needed by all the others, or
// returns "". The first to move would mount it elsewhere while the others still have it here.
func (m unitMounts) unordered(rules *exclusion.Rules) string {
	users := map[string][]string{}
	for _, id := range slices.Sorted(maps.Keys(m)) {
		for _, device := range m[id] {
			users[device] = append(users[device], id)
		}
	}
	for _, device := range slices.Sorted(maps.Keys(users)) {
		ids := users[device]
		leads := func(first string) bool {
			return !slices.ContainsFunc(ids, func(id string) bool { return !rules.Needs(id, first) })
		}
		if len(ids) > 1 && !slices.ContainsFunc(ids, leads) {
			return fmt.Sprintf("systemd mounts %s for each of %s, so a move can mount it on two nodes; put them in one group", device, brief(ids))
		}
	}
	return ""
}
