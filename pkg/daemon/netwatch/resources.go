package netwatch

import (
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

const (
	// metaAttribute set to false exempts a resource from the watch.
	metaAttribute = "netwatch"
	// holdAttribute is the meta attribute that replaces defaultHold.
	holdAttribute = "carrier-hold"
)

// address is a configured floating address, active on this node or not.
type address struct {
	ip netip.Addr
	// nic is the configured interface, or "".
	nic string
	// hold is how long its interface may be without carrier.
	hold time.Duration
	// last is where it last belonged. Network managers remove the addresses and routes
	// of an interface without carrier, and then nothing else tells.
	last string
	// seen is set while that interface is virtual and up.
	seen *sighting
}

// resources are the watched addresses of a configuration, by resource id.
type resources struct {
	root    *cib.Element
	watched map[string]*address
	// parents has the parent of each interface that a resource creates.
	parents map[string]string
}

// read evaluates the configuration for this node, with its rules, templates and defaults.
func (rs *resources) read(root *cib.Element, self string) {
	if root == rs.root {
		return
	}
	before := rs.watched
	rs.root, rs.watched, rs.parents = root, map[string]*address{}, map[string]string{}
	result, err := pengine.Schedule(addressesOnly(root), time.Now(), pengine.Options{StatusOnly: true})
	if err != nil {
		return // there are none
	}
	node := result.FindNode(self)
	for todo := result.Top(); len(todo) > 0; todo = todo[1:] {
		r := todo[0]
		todo = append(todo, r.Children()...)
		if on, err := cib.ParseBool(r.Meta()[metaAttribute]); err == nil && !on {
			continue
		}
		params := r.Params(node)
		if made, ok := agents.StackedInterfaceOf(r.Type(), params); ok && made.Name != "" {
			rs.parents[made.Name] = made.Parent
		}
		if ip, ok := agents.AddressOf(r.Class(), r.Provider(), r.Type(), params); ok {
			a := &address{ip: ip, nic: agents.InterfaceOf(params)}
			if old := before[r.XMLID()]; old != nil && old.ip == a.ip && old.nic == a.nic {
				a = old
			}
			a.hold = defaultHold
			if text := r.Meta()[holdAttribute]; text != "" {
				if d, err := cib.ParseInterval(text); err == nil { // the configuration check reports others
					a.hold = d
				}
			}
			rs.watched[r.XMLID()] = a
		}
	}
}

// addressesOnly drops the resources that cannot matter, so that a large configuration
// costs little. It returns nil if there is no address.
func addressesOnly(root *cib.Element) *cib.Element {
	conf := root.Path("configuration")
	all := conf.First("resources")
	isAddress := func(e *cib.Element) bool {
		return (e.Name == "primitive" || e.Name == "template") && agents.IsAddress(e.Get("class"), e.Get("provider"), e.Get("type"))
	}
	if all == nil || !contains(all, isAddress) {
		return nil
	}
	kept := all.WithChildren(slices.DeleteFunc(slices.Clone(all.Children), func(top *cib.Element) bool {
		return !contains(top, func(e *cib.Element) bool {
			_, stacks := agents.StackedInterfaceOf(e.Get("type"), nil)
			return stacks || isAddress(e) || e.Get("template") != ""
		})
	})...)
	if !contains(kept, func(e *cib.Element) bool { return e.Get("id-ref") != "" }) {
		conf = conf.WithReplaced(all, kept)
	}
	return root.WithChildren(conf, cib.New("status"))
}

func contains(e *cib.Element, match func(*cib.Element) bool) bool {
	return match(e) || slices.ContainsFunc(e.Children, func(c *cib.Element) bool { return contains(c, match) })
}

// links returns the interfaces that the addresses use, or would use.
func (rs *resources) links(have present, abandoned map[string]string, byStop func(resource string) bool) (map[watched]link, error) {
	list, err := netlink.LinkList()
	if err != nil {
		return nil, err
	}
	flags, names, byName := map[string]uint32{}, map[int]string{}, map[string]netlink.Link{}
	for _, l := range list {
		at := l.Attrs()
		names[at.Index] = at.Name
		for _, name := range append(at.AltNames, at.Name) {
			flags[name], byName[name] = at.RawFlags, l
		}
	}
	subnets := map[netip.Prefix]string{}
	for _, s := range have {
		p := s.Prefix().Masked()
		if other, ok := subnets[p]; ok && other != s.Interface {
			s.Interface = "" // the routing table decides
		}
		subnets[p] = s.Interface
	}
	links := map[watched]link{}
	for id, a := range rs.watched {
		// An interface that was never up has not failed: the agent brings it up.
		if name := a.place(have, subnets, names); flags[name]&unix.IFF_UP != 0 {
			a.last = name
		} else if parent := rs.parents[name]; byName[parent] != nil && byName[name] == nil { // a start creates it
			a.last = parent
		}
		a.follow(byName[a.last], names, func() bool { return byStop(id) })
		if name := abandoned[id]; name != "" {
			links[watched{name, a.hold, id}] = link{resources: []string{id}}
		} else if key := (watched{name: a.last, hold: a.hold}); a.last != "" {
			links[key] = link{carrier: flags[a.last]&unix.IFF_LOWER_UP != 0, resources: append(links[key].resources, id)}
		}
	}
	return links, nil
}

// place returns the interface of the address, or "" if there is no news of it.
func (a *address) place(have present, subnets map[netip.Prefix]string, names map[int]string) string {
	if a.nic != "" {
		return a.nic
	}
	if s, ok := have[a.ip]; ok {
		return s.Interface
	}
	for bits := a.ip.BitLen() - 1; bits > 0; bits-- {
		if name := subnets[netip.PrefixFrom(a.ip, bits).Masked()]; name != "" {
			return name
		}
	}
	if a.last == "" {
		if routes, err := netlink.RouteGet(a.ip.AsSlice()); err == nil && len(routes) > 0 && routes[0].Type != unix.RTN_LOCAL {
			return names[routes[0].LinkIndex]
		}
	}
	return ""
}
