package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/lvs"
)

// IsResource reports whether an element is a resource of any kind.
func IsResource(e *cib.Element) bool {
	return e.Name == "primitive" || e.Name == "group" || e.Name == "clone" || e.Name == "master" || e.Name == "bundle"
}

func resourcesByID(section *cib.Element) map[string]*cib.Element {
	out := map[string]*cib.Element{}
	section.Walk(func(e *cib.Element) bool {
		if IsResource(e) {
			out[e.ID()] = e
		}
		return true
	})
	return out
}

// resources keeps the state of the resources in e, and notes their ids.
func (k *keeper) resources(old map[string]*cib.Element, e *cib.Element, ids map[string]bool) *cib.Element {
	children := slices.Clone(e.Children)
	for i, r := range children {
		if !IsResource(r) {
			continue
		}
		ids[r.ID()], r = true, k.resources(old, r, ids)
		if was := old[r.ID()]; was != nil || k.stripping { // a resource that comes back has no other state than its own
			r = k.carry(r.ID(), was, r, "meta_attributes", func(name string) bool { return slices.Contains(k.meta, name) })
			if r.Get("type") == "VirtualDomain" {
				r = k.carry(r.ID(), was, r, "utilization", measured(cmp.Or(was, r)))
			}
		}
		if r.ID() == lvs.DirectorID {
			r = k.drains(old[r.ID()], r)
		}
		children[i] = r
	}
	return e.WithChildren(children...)
}

// drains keeps the real servers that were drained out of service, and the others in it.
func (k *keeper) drains(old, director *cib.Element) *cib.Element {
	former := formerServers(old)
	for _, set := range director.All("meta_attributes") {
		changed := set
		for _, p := range set.All("nvpair") {
			name := p.Get("name")
			server, err := lvs.ParseReal(p.Get("value"))
			if err != nil || !strings.Contains(name, ".real.") || k.declared && server.Drained {
				continue
			}
			was := former.of(name, server)
			if server.Drained != was.Drained {
				server.Drained = was.Drained
				changed = changed.WithReplaced(p, p.WithAttr("value", server.String()))
				k.notes = append(k.notes, fmt.Sprintf("real server %s of %s stays %s", server.Host(), strings.Split(name, ".")[1], map[bool]string{true: "drained", false: "in service"}[was.Drained]))
			}
		}
		director = director.WithReplaced(set, changed)
	}
	return director
}

// servers are the real servers of a director, by the names of their attributes.
type servers struct {
	named map[string]lvs.Real
	// drained has those of each service that are drained.
	drained map[string][]lvs.Real
}

func formerServers(director *cib.Element) servers {
	s := servers{map[string]lvs.Real{}, map[string][]lvs.Real{}}
	for _, set := range plainSets(director, "meta_attributes") {
		for _, p := range set.All("nvpair") {
			service, _, isServer := strings.Cut(p.Get("name"), ".real.")
			if _, twice := s.named[p.Get("name")]; twice || !isServer {
				continue
			}
			r, err := lvs.ParseReal(valueOf(p)) // what cannot be read is not drained
			if s.named[p.Get("name")] = r; err == nil && r.Drained {
				s.drained[service] = append(s.drained[service], r)
			}
		}
	}
	return s
}

// of returns what a real server was. Its name has its port, which changes with that of the
// service; then a drained server with its address or host name stands for it.
func (s servers) of(name string, server lvs.Real) lvs.Real {
	was, known := s.named[name]
	service, _, _ := strings.Cut(name, ".real.")
	for _, r := range s.drained[service] {
		if !known && (r.Addr.Addr() == server.Addr.Addr() || r.Host() == server.Host()) {
			return r
		}
	}
	return was
}
