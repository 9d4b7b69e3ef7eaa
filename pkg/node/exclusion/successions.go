package exclusion

import (
	"cmp"

	"github.com/quorate/quorate/cib"
)

// Successions returns, by primitive, the primitives that an ordering has stop or be demoted
// before it starts or is promoted. Names are as for [Requirements].
func Successions(root *cib.Element) map[string][]string {
	r := newRequirements(root)
	type step struct {
		action     string
		primitives []string
	}
	ends := func(s step) bool { return s.action == "stop" || s.action == "demote" }
	for _, o := range root.Path("configuration", "constraints").All("rsc_order") {
		first := cmp.Or(o.Get("first-action"), "start")
		steps := []step{{first, r.members[o.Get("first")]}, {cmp.Or(o.Get("then-action"), first), r.members[o.Get("then")]}}
		for _, set := range o.All("resource_set") {
			s := step{action: cmp.Or(set.Get("action"), "start")}
			for _, ref := range set.All("resource_ref") {
				s.primitives = append(s.primitives, r.members[ref.ID()]...)
			}
			steps = append(steps, s)
		}
		for i, then := range steps[1:] {
			if before := steps[i]; ends(before) && !ends(then) {
				r.need(then.primitives, before.primitives)
				if !no(o.Get("symmetrical")) {
					r.need(before.primitives, then.primitives)
				}
			}
		}
	}
	return r.out
}
