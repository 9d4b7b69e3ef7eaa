package edit

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

// lostParts objects where a database or a virtual service stays, and an address or a constraint that its definition
// calls for is removed or changed. Such a change may move nothing now, and fail at the next switchover.
// The commands of databases and services write what the new definition calls for, so they meet no objection.
func lostParts(live, want *cib.Element) (objections []string) {
	changed := map[string]*cib.Element{} // the new form of each constraint, which is nil if it is removed
	now := map[string]*cib.Element{}
	for _, c := range constraints(want) {
		now[c.ID()] = c
	}
	for _, c := range constraints(live) {
		if !cib.Equal(c, now[c.ID()]) {
			changed[c.ID()] = now[c.ID()]
		}
	}
	spoiled := func(needed []*cib.Element) (parts []string) {
		for _, c := range needed {
			if e, ok := changed[c.ID()]; ok && !cib.Equal(e, c) {
				parts = append(parts, "the constraint "+c.ID())
			}
		}
		return parts
	}
	object := func(kind, command, name string, parts []string) {
		if len(parts) > 0 {
			objections = append(objections, fmt.Sprintf("the %s %s needs %s, or its clients can be cut off, now or at the next move; change it with: quorate %s set %[2]s",
				kind, name, strings.Join(parts, " and "), command))
		}
	}

	for _, name := range definition.Names(want) {
		before, _ := definition.Read(live, name) // mistakes have their own objections
		after, _ := definition.Read(want, name)
		parts := spoiled(after.Placement())
		if before.Address.IP.IsValid() && !after.Address.IP.IsValid() {
			parts = []string{"the address " + before.Address.IP.String()}
		}
		object("database", "postgres", name, parts)
	}

	services := lvs.Stored(want).Services
	if len(services) == 0 {
		return objections
	}
	var placement map[string][]*cib.Element
	if len(changed) > 0 { // it takes long with many services
		placement = lvs.Placement(want)
	}
	e := lvs.NewEditor(want)
	had, has := lvs.NewEditor(live).Addresses(), e.Addresses()
	for _, s := range services {
		var parts []string
		virtual, gateway := s.Floating()
		for _, ip := range []netip.Addr{virtual, gateway} {
			if slices.Contains(had, ip) && !slices.Contains(has, ip) {
				parts = append(parts, "the address "+ip.String())
			} else if placement != nil {
				id := e.Holder(ip).ID()
				parts = append(parts, spoiled(placement[id])...)
				delete(placement, id) // one objection is enough for the services that share it
			}
		}
		object("virtual service", "lvs", s.Name, parts)
	}
	return objections
}
