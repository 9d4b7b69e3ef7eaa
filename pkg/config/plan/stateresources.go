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
	for _, set := range director.All("meta_attributes") {
		changed := set
		for _, p := range set.All("nvpair") {
			name := p.Get("name")
			server, err := lvs.ParseReal(p.Get("value"))
			if err != nil || !strings.Contains(name, ".real.") || k.declared && server.Drained {
				continue
			}
			was := formerServer(old, name, server)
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

// formerServer returns what a real server was in the old director. Its name has its port, which
// changes with that of the service; then a drained server with its address or host name stands for it.
func formerServer(old *cib.Element, name string, server lvs.Real) (was lvs.Real) {
	if p := pairNamed(old, "meta_attributes", name); p != nil {
		was, _ = lvs.ParseReal(valueOf(p)) // what cannot be read is not drained
		return was
	}
	service, _, _ := strings.Cut(name, ".real.")
	for _, set := range plainSets(old, "meta_attributes") {
		for _, p := range set.All("nvpair") {
			if r, err := lvs.ParseReal(valueOf(p)); err == nil && strings.HasPrefix(p.Get("name"), service+".real.") && (r.Addr.Addr() == server.Addr.Addr() || r.Host() == server.Host()) && r.Drained {
				return r
			}
		}
	}
	return was
}
