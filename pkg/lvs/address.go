package lvs

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

const (
	// managed marks an address that was created for a service and goes with the last one.
	managed = prefix + "managed"
	// stickiness keeps an address where it is when a director returns.
	stickiness = "100"
	// together keeps addresses on one node, but lets each run without the other.
	together = "100000"
)

// Address returns a resource for a floating address.
func Address(id string, ip netip.Addr, nic, netmask string) *cib.Element {
	p := Primitive(id, "IPaddr2", "5s", "20s", "ip", ip.String(), "nic", nic, "cidr_netmask", netmask)
	if ip.Is6() {
		// Checks must not come from this address: real servers may have it too.
		p = WithAttributes(p, "instance_attributes", "preferred_lft", "0")
	}
	return p
}

// addressOf returns the address that a primitive manages, if any.
func addressOf(p *cib.Element) netip.Addr {
	return pengine.AddressOf(p.Get("type"), func(name string) string { return attribute(p, "instance_attributes", name) })
}

// Holder returns the top-level resource that manages an address, or nil.
func (e *Editor) Holder(ip netip.Addr) *cib.Element {
	for _, top := range e.Resources.Children {
		if ip.IsValid() && hasAddress(top, ip) {
			return top
		}
	}
	return nil
}

// hasAddress does not look into primitives: the director has thousands of attributes.
func hasAddress(e *cib.Element, ip netip.Addr) bool {
	return addressOf(e) == ip || e.Name != "primitive" && slices.ContainsFunc(e.Children, func(c *cib.Element) bool { return hasAddress(c, ip) })
}

// Addresses returns all addresses that resources manage.
func (e *Editor) Addresses() (out []netip.Addr) {
	e.Resources.Walk(func(p *cib.Element) bool {
		if a := addressOf(p); a.IsValid() {
			out = append(out, a)
		}
		return true
	})
	return out
}

// Interfaces is [Editor.Interface] for all addresses that resources manage.
func (e *Editor) Interfaces() map[netip.Addr]string {
	out := map[netip.Addr]string{}
	e.Resources.Walk(func(p *cib.Element) bool {
		if a := addressOf(p); a.IsValid() {
			out[a] = attribute(p, "instance_attributes", "nic")
		}
		return true
	})
	return out
}

// Interface returns the parameter nic of the resource that manages an address.
func (e *Editor) Interface(ip netip.Addr) (nic string) {
	e.Holder(ip).Walk(func(p *cib.Element) bool {
		if addressOf(p) == ip {
			nic = attribute(p, "instance_attributes", "nic")
		}
		return true
	})
	return nic
}

// Floating returns the addresses that the cluster moves for a service; either may be invalid.
func (s Service) Floating() (virtual, gateway netip.Addr) {
	if strings.EqualFold(s.Get("floating"), "yes") && !s.Anycast().IsValid() {
		virtual = s.Virtual().Addr()
	}
	gateway, _ = netip.ParseAddr(s.Get("gateway"))
	return virtual, gateway
}

// placeAddresses makes addresses and constraints match the services.
func (e *Editor) placeAddresses(services []Service) {
	e.removeUnused(services)
	before := Stored(e.root)
	wanted := map[string]bool{}
	constrain := func(c *cib.Element) { e.Constraints, wanted[c.ID()] = put(e.Constraints, c), true }
	colocate := func(id, with, score string) {
		constrain(cib.New("rsc_colocation", "id", prefix+id+".with."+with, "rsc", id, "with-rsc", with, "score", score))
	}
	for _, s := range services {
		virtual, gateway := s.Floating()
		var ids []string
		if virtual.IsValid() {
			ids = append(ids, e.ensureAddress(s.Name, virtual, s.Get("nic"), s.Get("netmask")))
			e.updateAddress(virtual, before.Find(s.Name), s)
		}
		if gateway.IsValid() {
			ids = slices.Compact(append(ids, e.ensureAddress(s.Name+"-gateway", gateway, "", "")))
		}
		if len(ids) == 2 {
			// A gateway that cannot start must not stop the address; but one that several
			// addresses share must not stop with one of them.
			if !slices.ContainsFunc(services, func(o Service) bool { v, g := o.Floating(); return g == gateway && v != virtual }) {
				slices.Reverse(ids)
			}
			colocate(ids[0], ids[1], "INFINITY")
		}
		for _, id := range ids {
			colocate(id, CloneID, "INFINITY")
			// Optional: the table outlives a restart of the daemon, so the address can too.
			constrain(cib.New("rsc_order", "id", prefix+id+".after."+CloneID, "first", CloneID, "then", id, "kind", "Optional"))
		}
	}
	for _, pair := range e.sharingReplies(services) {
		colocate(pair[0], pair[1], together)
	}
	old := e.root.Path("configuration", "resources")
	e.Constraints = without(e.Constraints, func(c *cib.Element) bool {
		if strings.HasPrefix(c.ID(), prefix) {
			return !wanted[c.ID()]
		}
		return c.Name == "rsc_location" && child(old, c.Get("rsc")) != nil && child(e.Resources, c.Get("rsc")) == nil
	})
}

// Placement returns the constraints that [Write] would make for the stored services, by the address resource that they place.
func Placement(root *cib.Element) map[string][]*cib.Element {
	e, out := NewEditor(root), map[string][]*cib.Element{}
	e.placeAddresses(Stored(root).Services)
	for _, c := range e.Constraints.Children {
		if id := cmp.Or(c.Get("rsc"), c.Get("then")); strings.HasPrefix(c.ID(), prefix) {
			out[id] = append(out[id], c)
		}
	}
	return out
}

// sharingReplies returns the pairs of address resources that have a NAT real server in
// common and no gateway to tie them. That server sends all its replies to one director.
func (e *Editor) sharingReplies(services []Service) (pairs [][2]string) {
	first := map[netip.Addr]Service{}
	for _, s := range services {
		virtual, gateway := s.Floating()
		v, _ := s.Compile() // validated
		compared := map[string]bool{}
		for _, r := range v.Reals {
			if r.Forward != ipvs.Masq || !virtual.IsValid() {
				continue
			}
			other, ok := first[r.Addr.Addr()]
			if !ok {
				first[r.Addr.Addr()] = s
				continue
			}
			if compared[other.Name] {
				continue
			}
			compared[other.Name] = true
			otherVirtual, otherGateway := other.Floating()
			a, b := e.Holder(virtual).ID(), e.Holder(otherVirtual).ID()
			known := slices.Contains(pairs, [2]string{a, b}) || slices.Contains(pairs, [2]string{b, a})
			if a != b && !known && !(gateway.IsValid() && otherGateway.IsValid()) && gateway != otherVirtual && otherGateway != virtual {
				pairs = append(pairs, [2]string{a, b})
			}
		}
	}
	return pairs
}

// removeUnused removes the addresses that were created for services which have gone,
// unless other resources have been tied to them since.
func (e *Editor) removeUnused(services []Service) {
	used, tied := map[netip.Addr]bool{}, map[string]bool{}
	for _, s := range services {
		virtual, gateway := s.Floating()
		used[virtual], used[gateway] = true, true
	}
	for _, c := range e.Constraints.Children {
		if c.Name == "rsc_location" && c.Get("rsc") != "" || strings.HasPrefix(c.ID(), prefix) {
			continue
		}
		c.Walk(func(x *cib.Element) bool {
			for _, name := range []string{"id", "rsc", "with-rsc", "first", "then"} {
				tied[x.Get(name)] = true
			}
			return true
		})
	}
	e.Resources = without(e.Resources, func(p *cib.Element) bool {
		return attribute(p, "meta_attributes", managed) != "" && !used[addressOf(p)] && !tied[p.ID()]
	})
}

// ensureAddress returns the id of the resource that has an address, creating it if needed.
func (e *Editor) ensureAddress(name string, ip netip.Addr, nic, netmask string) string {
	if top := e.Holder(ip); top != nil {
		return top.ID()
	}
	id := e.FreeID(name)
	e.Resources = e.Resources.WithChild(WithAttributes(Address(id, ip, nic, netmask), "meta_attributes", managed, "true", "resource-stickiness", stickiness))
	return id
}

// updateAddress passes changed settings on to an address that was created for a service.
func (e *Editor) updateAddress(ip netip.Addr, before *Service, now Service) {
	p := e.Holder(ip)
	if before == nil || attribute(p, "meta_attributes", managed) == "" {
		return
	}
	for _, x := range [][2]string{{"nic", "nic"}, {"netmask", "cidr_netmask"}} {
		if before.Get(x[0]) != now.Get(x[0]) {
			p = WithAttributes(p, "instance_attributes", x[1], now.Get(x[0]))
		}
	}
	e.Resources = put(e.Resources, p)
}

// KeepNames creates the addresses of services under the names that live has given them, so that an
// address does not restart because the service that it was named after has gone.
func (e *Editor) KeepNames(live *cib.Element, services []Service) {
	before := NewEditor(live)
	keep := func(ip netip.Addr, nic, netmask string) {
		if old := before.Holder(ip); old != nil && Managed(old) && e.FreeID(old.ID()) == old.ID() {
			e.ensureAddress(old.ID(), ip, nic, netmask)
		}
	}
	for _, s := range services {
		virtual, gateway := s.Floating()
		keep(virtual, s.Get("nic"), s.Get("netmask"))
		keep(gateway, "", "")
	}
}

// Managed reports whether a resource is an address that was created for a service.
func Managed(resource *cib.Element) bool {
	return attribute(resource, "meta_attributes", managed) != ""
}
