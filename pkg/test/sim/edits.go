package sim

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
)

// renamed is between the first id of a resource and the number that a rename gives it.
const renamed = ".renamed"

// original is an id as the scenario has it: a rename changes the id, not the service.
func original(id string) string {
	first, _, _ := strings.Cut(id, renamed)
	return first
}

// primitive finds a resource in the configuration of a node, whatever it is called there.
func (n *node) primitive(name string) (found *cib.Element) {
	if n == nil {
		return nil
	}
	if sec := n.d.app.rep.Root().Path("configuration", "resources"); sec != nil {
		sec.Walk(func(e *cib.Element) bool {
			if e.Name == "primitive" && original(e.ID()) == name {
				found = e
			}
			return found == nil
		})
	}
	return found
}

// replacement is the change that puts another primitive in the place of one.
func (n *node) replacement(old, by *cib.Element) cib.Op {
	return cib.Op{Verb: cib.VerbReplace, Scope: "resources", Client: "operator",
		XML: withPrimitives(n.d.app.rep.Root().Path("configuration", "resources"), func(p *cib.Element) *cib.Element {
			if p == old {
				return by
			}
			return p
		})}
}

// rename gives a resource a new id.
func (s *sim) rename(name string) bool {
	n := s.anyDaemon()
	p := n.primitive(name)
	if p == nil {
		return false
	}
	s.checks.excuse(name, 0)
	s.revisions++
	return s.operator(n, n.replacement(p, p.WithAttr("id", name+renamed+strconv.Itoa(s.revisions))))
}

// revise gives a parameter of a resource a value that it has not had before.
func (s *sim) revise(name string) bool {
	n := s.anyDaemon()
	p := n.primitive(name)
	if p == nil {
		return false
	}
	s.checks.excuse(name, 0)
	s.revisions++
	id := name + "-" + revisionParam
	return s.operator(n, cib.Op{Verb: cib.VerbModify, Scope: "resources", Client: "operator", XML: cib.New("primitive", "id", p.ID()).WithChild(
		cib.New("instance_attributes", "id", id).WithChild(cib.New("nvpair", "id", id+"-value", "name", revisionParam, "value", strconv.Itoa(s.revisions))))})
}

// renamable tells why a primitive cannot be renamed by a change of its id alone, if so.
func renamable(root *cib.Element, name string) (err error) {
	root.Walk(func(e *cib.Element) bool {
		switch {
		case (e.Name == "clone" || e.Name == "master") && !e.Walk(func(c *cib.Element) bool { return c.ID() != name }):
			err = fmt.Errorf("%s is in a clone", name)
		case e.Get("rsc") == name || e.Get("with-rsc") == name || e.Get("first") == name || e.Get("then") == name || e.Name == "resource_ref" && e.ID() == name:
			err = fmt.Errorf("a constraint names %s", name)
		}
		return err == nil
	})
	return err
}

// manage sets is-managed of a resource.
func (s *sim) manage(name string, on bool) bool {
	n := s.anyDaemon()
	p := n.primitive(name)
	if p == nil {
		return false
	}
	s.checks.excuse(name, 0)
	return s.operator(n, managed(p, on))
}

func managed(primitive *cib.Element, on bool) cib.Op {
	id := original(primitive.ID()) + "-operator"
	return cib.Op{Verb: cib.VerbModify, Scope: "resources", Client: "operator", XML: cib.New("primitive", "id", primitive.ID()).WithChild(
		cib.New("meta_attributes", "id", id).WithChild(cib.New("nvpair", "id", id+"-managed", "name", "is-managed", "value", strconv.FormatBool(on))))}
}
