package lvs

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// The meta attribute of an address that is served without quorum, and its value.
const (
	withoutQuorum = "without-quorum"
	serve         = "serve"
)

// holders returns the ids of the resources that have a service's floating addresses.
func (e *Editor) holders(s Service) (ids []string) {
	virtual, gateway := s.Floating()
	for _, a := range []netip.Addr{virtual, gateway} {
		if top := e.Holder(a); top != nil && !slices.Contains(ids, top.ID()) {
			ids = append(ids, top.ID())
		}
	}
	return ids
}

// keptTogether returns the address resources of a service, followed by those that the
// constraints of [Write] keep on the same director.
func (e *Editor) keptTogether(s Service) []string {
	ids := e.holders(s)
	for i := 0; i < len(ids); i++ {
		for _, c := range e.Constraints.All("rsc_colocation") {
			pair := []string{c.Get("rsc"), c.Get("with-rsc")}
			if at := slices.Index(pair, ids[i]); at >= 0 && strings.HasPrefix(c.ID(), prefix) && pair[1] != CloneID && !slices.Contains(ids, pair[1-at]) {
				ids = append(ids, pair[1-at])
			}
		}
	}
	return ids
}

func (e *Editor) servesWithoutQuorum(id string) bool {
	top := child(e.Resources, id)
	return top != nil && !top.Walk(func(r *cib.Element) bool { return attribute(r, "meta_attributes", withoutQuorum) != serve })
}

// ServesWithoutQuorum reports whether a service's addresses stay up without quorum.
func (e *Editor) ServesWithoutQuorum(s Service) bool {
	return slices.ContainsFunc(e.holders(s), e.servesWithoutQuorum)
}

// withoutQuorumUnset removes the attribute from a resource and its members.
func withoutQuorumUnset(r *cib.Element) *cib.Element {
	for _, set := range r.All("meta_attributes") {
		r = r.WithReplaced(set, without(set, func(p *cib.Element) bool { return p.Get("name") == withoutQuorum }))
	}
	for _, member := range r.All("primitive") {
		r = r.WithReplaced(member, withoutQuorumUnset(member))
	}
	return r
}

// SetWithoutQuorum gives the addresses of a service, and all that are kept with them, the
// choice "serve" or "stop". Without a choice, addresses that live does not have yet follow
// the others. The notes name what changes beyond the request.
func (e *Editor) SetWithoutQuorum(live *cib.Element, s Service, choice string) (notes []string, err error) {
	ids, asked := e.keptTogether(s), e.holders(s)
	switch {
	case choice != "" && choice != serve && choice != "stop":
		return nil, fmt.Errorf("--%s %q is not one of serve, stop", withoutQuorum, choice)
	case choice == serve && s.Anycast().IsValid():
		return nil, fmt.Errorf("--%s is for floating addresses, and that of %s is anycast", withoutQuorum, s.Name)
	case choice == serve && len(ids) == 0:
		return nil, fmt.Errorf("virtual service %s has no floating address; set --%s on the resource that has its address", s.Name, withoutQuorum)
	case choice == "":
		before := NewEditor(live)
		// A new address may have the id of one that it replaces.
		existed := func(id string) bool {
			old := child(before.Resources, id)
			return old != nil && addressOf(old) == addressOf(child(e.Resources, id))
		}
		serving := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !e.servesWithoutQuorum(id) })
		if old := Stored(live); len(serving) == 0 && (old.Find(s.Name) == nil || !before.ServesWithoutQuorum(*old.Find(s.Name))) {
			return nil, nil
		}
		if i := slices.IndexFunc(ids, func(id string) bool { return !slices.Contains(serving, id) && existed(id) }); i >= 0 && len(serving) == 0 {
			return nil, nil // the service has moved to an address that has its own setting
		} else if i >= 0 {
			return nil, fmt.Errorf("%s and %s are kept on one director, but only %[1]s is served without quorum; add --%[3]s serve or --%[3]s stop to choose for both", serving[0], ids[i], withoutQuorum)
		}
		choice, asked = serve, nil
	}
	var others []string
	for _, id := range ids {
		if e.servesWithoutQuorum(id) == (choice == serve) {
			continue
		}
		r := withoutQuorumUnset(child(e.Resources, id))
		if choice == serve {
			r = WithAttributes(r, "meta_attributes", withoutQuorum, serve)
		}
		if e.Resources = put(e.Resources, r); !slices.Contains(asked, id) {
			others = append(others, id)
		}
	}
	if len(others) > 0 {
		notes = []string{fmt.Sprintf("--%s %s also applies to %s: addresses that are kept on one director must agree.", withoutQuorum, choice, strings.Join(others, ", "))}
	}
	return notes, nil
}
