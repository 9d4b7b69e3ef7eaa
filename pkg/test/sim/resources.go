package sim

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
)

// readResources finds the primitives of the configuration.
func (s *sim) readResources(root *cib.Element) error {
	var walk func(e *cib.Element, shared bool)
	walk = func(e *cib.Element, shared bool) {
		for _, c := range e.Children {
			switch c.Name {
			case "primitive":
				// A fence device is nothing that two nodes could hurt.
				r := &resource{name: c.ID(), cloned: shared, shared: shared || c.Get("class") == "stonith", start: defaultStart, stop: defaultStop, downAt: -1}
				r.traits = s.sc.traits[r.name]
				r.address = agents.IsAddress(c.Get("class"), c.Get("provider"), c.Get("type")) && !r.traits.has(scripted)
				if m, ok := s.sc.Models[r.name]; ok {
					r.start, r.stop = m.Start, m.Stop
				}
				s.rsc[r.name] = r
				s.order = append(s.order, r.name)
			case "group":
				walk(c, shared)
				if !shared && ordered(c) {
					last := ""
					for _, p := range c.Children {
						if p.Name == "primitive" {
							s.rsc[p.ID()].after, last = last, p.ID()
						}
					}
				}
			case "clone", "master":
				first := len(s.order)
				walk(c, true)
				for _, name := range s.order[first:] {
					s.rsc[name].readClone(c)
				}
			}
		}
	}
	if sec := root.Path("configuration", "resources"); sec != nil {
		walk(sec, false)
	}
	slices.Sort(s.order)
	s.dependents(root)
	if err := s.readFronts(); err != nil {
		return err
	}
	for name := range s.sc.Models {
		if s.rsc[name] == nil {
			return fmt.Errorf("scenario: the configuration has no primitive %q", name)
		}
	}
	return nil
}

// readClone notes what the clone of a resource allows.
func (r *resource) readClone(clone *cib.Element) {
	r.everywhere, r.promotable = true, clone.Name == "master"
	clone.Walk(func(e *cib.Element) bool {
		switch value := e.Get("value"); e.Get("name") {
		case "clone-max", "clone-node-max", "globally-unique":
			r.everywhere = false
		case "promotable":
			r.promotable, _ = cib.ParseBool(value) // anything else is false
		case "promoted-max", "master-max":
			r.multiPrimary = value != "1"
		}
		return true
	})
}

// ordered reports whether the members of a group start one after another.
func ordered(group *cib.Element) bool {
	yes := true
	for _, c := range group.Children {
		if c.Name == "meta_attributes" {
			for _, v := range c.Children {
				yes = yes && (v.Get("name") != "ordered" || v.Get("value") == "true")
			}
		}
	}
	return yes
}

// primitives lists the primitives of a configuration, sorted.
func primitives(root *cib.Element) []string {
	return primitivesThat(root, func(*cib.Element) bool { return true })
}

// FenceDevices lists the fence devices of a configuration, sorted.
func FenceDevices(root *cib.Element) []string {
	return primitivesThat(root, func(e *cib.Element) bool { return e.Get("class") == "stonith" })
}

func primitivesThat(root *cib.Element, is func(*cib.Element) bool) (out []string) {
	var walk func(e *cib.Element)
	walk = func(e *cib.Element) {
		for _, c := range e.Children {
			switch {
			case c.Name == "primitive" && is(c):
				out = append(out, c.ID())
			case c.Name != "bundle": // a cluster does not execute them
				walk(c)
			}
		}
	}
	if sec := root.Path("configuration", "resources"); sec != nil {
		walk(sec)
	}
	slices.Sort(out)
	return out
}

// dependents finds the sets of resources that depend on one another: the members
// of a group, and what constraints name together.
func (s *sim) dependents(root *cib.Element) {
	for i, name := range s.order {
		s.rsc[name].set = i
	}
	join := func(names []string) {
		names = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return s.rsc[n] == nil })
		for _, n := range names {
			from, to := s.rsc[n].set, s.rsc[names[0]].set
			for _, r := range s.rsc {
				if r.set == from {
					r.set = to
				}
			}
		}
	}
	inside := map[string][]string{} // primitives by the id of what holds them
	if sec := root.Path("configuration", "resources"); sec != nil {
		sec.Walk(func(e *cib.Element) bool {
			switch e.Name {
			case "primitive", "group", "clone", "master":
				for _, p := range primitives(cib.New("cib").WithChild(cib.New("configuration").WithChild(cib.New("resources").WithChild(e)))) {
					inside[e.ID()] = append(inside[e.ID()], p)
				}
				join(inside[e.ID()])
			}
			return true
		})
	}
	if sec := root.Path("configuration", "constraints"); sec != nil {
		for _, c := range sec.Children {
			var names []string
			if c.Name == "rsc_colocation" || c.Name == "rsc_order" || c.Name == "rsc_ticket" {
				c.Walk(func(e *cib.Element) bool {
					for _, a := range []string{"rsc", "with-rsc", "first", "then", "id"} {
						names = append(names, inside[e.Get(a)]...)
					}
					return true
				})
			}
			join(names)
		}
	}
}
