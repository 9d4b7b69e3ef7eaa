package clientpath

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

// Address is a floating address as one node sees it in the CIB.
type Address struct {
	ID  string
	IP  netip.Addr
	NIC string
	// Holder is the node on which it runs, or "" while it or anything tied to it is starting, stopping,
	// failed or left alone. The cluster knows of those states, and a probe has nothing to add.
	Holder   string
	Disabled bool
	// Alone: moving it would stop no service and move no primary.
	Alone bool
	Servers
}

// Servers tell which listening sockets of this node belong to an address.
type Servers struct {
	// Processes and Checked are the names and local ports that its checks ask for.
	Processes []string
	Checked   []uint16
	// Cgroups are the names of the control groups of the resources that are tied to it and run here, and of the units that it checks.
	Cgroups []string
	// Database is the port of the PostgreSQL that it was made for, or 0.
	Database uint16
}

func (s Servers) equal(o Servers) bool {
	return s.Database == o.Database && slices.Equal(s.Processes, o.Processes) && slices.Equal(s.Checked, o.Checked) && slices.Equal(s.Cgroups, o.Cgroups)
}

// family is the top-level resources that constraints tie together. A plain clone runs everywhere, so it
// ties nothing: it is a member of each family that names it.
type family struct {
	members []pengine.Resource
	checks  []string // the attributes that their location rules read
}

func everywhere(top pengine.Resource) bool { return top.Kind() == pengine.Clone && !top.Promotable() }

func primitives(r pengine.Resource) (out []pengine.Resource) {
	if r.Kind() == pengine.Primitive {
		return []pengine.Resource{r}
	}
	for _, c := range r.Children() {
		out = append(out, primitives(c)...)
	}
	return out
}

// families returns them in the order of the configuration.
func families(res *pengine.Result, config *cib.Element) (out []family) {
	tops := res.Top()
	named := map[string][]int{}
	for i, top := range tops {
		top.Config().Walk(func(e *cib.Element) bool {
			if e.Name == "primitive" || e == top.Config() || e.Name == "group" {
				named[e.ID()], named[e.Get("template")] = []int{i}, append(named[e.Get("template")], i)
			}
			return true
		})
	}
	delete(named, "")
	for _, tag := range config.First("tags").All("tag") {
		for _, ref := range tag.All("obj_ref") {
			named[tag.ID()] = append(named[tag.ID()], named[ref.ID()]...)
		}
	}
	ties, checks := map[int][]int{}, map[int][]string{}
	for _, c := range slices.Concat(config.First("constraints").All("rsc_colocation"), config.First("constraints").All("rsc_order"), config.First("constraints").All("rsc_location")) {
		list := slices.Concat(named[c.Get("rsc")], named[c.Get("with-rsc")], named[c.Get("first")], named[c.Get("then")])
		var read []string
		c.Walk(func(e *cib.Element) bool {
			if e.Name == "resource_ref" {
				list = append(list, named[e.ID()]...)
			} else if e.Name == "expression" {
				read = append(read, e.Get("attribute"))
			}
			return true
		})
		for _, i := range list {
			if checks[i] = append(checks[i], read...); c.Name != "rsc_location" && !strings.HasPrefix(c.Get("score"), "-") {
				ties[i] = append(ties[i], list...)
			}
		}
	}
	done := map[int]bool{}
	for first, top := range tops {
		if done[first] || everywhere(top) {
			continue
		}
		var f family
		seen := map[int]bool{}
		for todo := []int{first}; len(todo) > 0; todo = todo[1:] {
			if i := todo[0]; !seen[i] {
				if seen[i], done[i], f.members = true, true, append(f.members, tops[i]); !everywhere(tops[i]) {
					todo, f.checks = append(todo, ties[i]...), append(f.checks, checks[i]...)
				}
			}
		}
		out = append(out, f)
	}
	return out
}

// plan returns the floating addresses of a document. Cloned and link-local ones have no single holder to ask.
// concerned has the primitives whose histories decide about them.
func plan(root *cib.Element, self string) (out []Address, concerned map[string]bool) {
	config := root.First("configuration")
	if config.First("resources").Walk(func(e *cib.Element) bool { return !agents.IsAddress(e.Get("class"), e.Get("provider"), e.Get("type")) }) {
		return nil, nil
	}
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{StatusOnly: true})
	if err != nil || !res.FindNode(self).OK() {
		return nil, nil
	}
	node, concerned := res.FindNode(self), map[string]bool{}
	quorum, _ := cib.ParseBool(root.Get("have-quorum"))
	trackers, databases := map[string]map[string]string{}, map[string]uint16{}
	for _, top := range res.Top() {
		for _, r := range primitives(top) {
			if r.Type() == "Track" {
				trackers[r.Params(node)["name"]] = r.Params(node)
			} else if r.IsPostgres() {
				spec, _ := definition.FromParams(r.XMLID(), r.Params(node)) // the status reports a wrong definition
				databases[definition.AddressID(spec.Name)], databases[definition.ReadAddressID(spec.Name)] = uint16(spec.Port), uint16(spec.Port)
			}
		}
	}
	for _, f := range families(res, config) {
		var found []Address
		servers, alone, busy := checked(f.checks, trackers), true, map[string]bool{}
		for _, top := range f.members {
			for _, r := range primitives(top) {
				for _, n := range append(r.Running(), r.Pending()) {
					if n.OK() && (r.Pending().OK() || r.Failed() || !r.Managed()) {
						busy[n.Name()] = true
					}
				}
				ip, isAddress := agents.AddressOf(r.Class(), r.Provider(), r.Type(), r.Params(node))
				switch {
				case !isAddress:
					if alone = alone && everywhere(top); slices.Contains(r.Running(), node) {
						servers.Cgroups = append(servers.Cgroups, r.XMLID(), strings.TrimSuffix(r.Type(), ".service")+".service")
					}
				case r.Instance() < 0 && !r.Orphan() && !ip.IsLinkLocalUnicast():
					a := Address{ID: r.XMLID(), IP: ip, NIC: agents.InterfaceOf(r.Params(node)), Disabled: r.Disabled()}
					if on := r.Running(); len(on) == 1 && on[0].Online() && quorum && !a.Disabled {
						a.Holder = on[0].Name()
					}
					found = append(found, a)
				}
			}
		}
		if len(found) == 0 {
			continue
		}
		for _, top := range f.members {
			for _, r := range primitives(top) {
				concerned[r.XMLID()] = true
			}
		}
		for _, a := range found {
			if a.Alone, a.Servers = alone, servers; busy[a.Holder] {
				a.Holder = ""
			}
			a.Database = databases[a.ID]
			out = append(out, a)
		}
	}
	return out, concerned
}

// checked returns the local servers that the checks behind some attributes ask for.
func checked(attributes []string, trackers map[string]map[string]string) (s Servers) {
	for _, name := range attributes {
		params := trackers[name]
		host, _ := netip.ParseAddr(cmp.Or(params["address"], "127.0.0.1"))
		if port, err := strconv.ParseUint(params["port"], 10, 16); err == nil && host.IsLoopback() {
			s.Checked = append(s.Checked, uint16(port))
		} else if params["check"] == "process" {
			s.Processes = append(s.Processes, params["request"])
		} else if params["check"] == "systemd" {
			s.Cgroups = append(s.Cgroups, strings.TrimSuffix(params["request"], ".service")+".service")
		}
	}
	s.Processes, s.Checked, s.Cgroups = sorted(s.Processes), sorted(s.Checked), sorted(s.Cgroups)
	return s
}

func sorted[T cmp.Ordered](list []T) []T {
	slices.Sort(list)
	return slices.Compact(list)
}
