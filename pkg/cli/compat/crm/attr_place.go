package crm

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/quorate/quorate/cib"
)

// place is where named values live: an option set of the configuration, the
// permanent attributes of a node, or its transient ones. Those of a running
// cluster are changed by the attribute manager of their node, which dampens and
// repeats them; everything else, and everything in a file (CIB_file), is an edit
// of the document.
type place struct {
	// scope is what queries print: crm_config, nodes, status, …
	scope string
	// path leads to the parent of the sets, each step a tag and an id or "".
	path [][2]string
	// setTag is the tag of a set, and setID its id where a new one is needed.
	setTag, setID string
	// node is the node whose attributes are meant, "" for options.
	node string
	// asksNode tells that the command wants to know the node although the place
	// belongs to none, as Pacemaker's does.
	asksNode bool
}

// value is a named value found at a place.
type value struct {
	set, nvpair *cib.Element
}

// optionPlaces are the places of options by the name that -t gives them.
var optionPlaces = map[string]place{
	"crm_config":   {"crm_config", [][2]string{{"configuration", ""}, {"crm_config", ""}}, "cluster_property_set", "cib-bootstrap-options", "", false},
	"rsc_defaults": {"rsc_defaults", [][2]string{{"configuration", ""}, {"rsc_defaults", ""}}, "meta_attributes", "rsc_defaults-options", "", true},
	"op_defaults":  {"op_defaults", [][2]string{{"configuration", ""}, {"op_defaults", ""}}, "meta_attributes", "op_defaults-options", "", true},
	"tickets":      {"tickets", [][2]string{{"status", ""}, {"tickets", ""}}, "instance_attributes", "status-tickets", "", false},
}

// nodePlace returns where a node keeps its permanent attributes.
func nodePlace(id, name string, utilization bool) place {
	p := place{"nodes", [][2]string{{"configuration", ""}, {"nodes", ""}, {"node", id}}, "instance_attributes", "nodes-" + id, name, false}
	if utilization {
		p.setTag, p.setID = "utilization", p.setID+"-utilization"
	}
	return p
}

// statusPlace returns where a document shows a node's transient attributes.
func statusPlace(root *cib.Element, id, name string, utilization bool) place {
	p := place{"status", [][2]string{{"status", ""}, {"node_state", id}}, "instance_attributes", "status-" + id, name, false}
	if utilization {
		p.setTag, p.setID = "utilization", p.setID+"-utilization"
	}
	// Old documents have other ids than the node's there.
	p.path = append(p.path, [2]string{"transient_attributes", cmp.Or(p.parent(root).First("transient_attributes").ID(), id)})
	return p
}

// parent returns the element that holds the sets, or nil.
func (p place) parent(root *cib.Element) *cib.Element {
	at := root
	for _, s := range p.path {
		var next *cib.Element
		for _, c := range at.All(s[0]) {
			if s[1] == "" || c.ID() == s[1] {
				next = c
				break
			}
		}
		if next == nil {
			return nil
		}
		at = next
	}
	return at
}

// pick says which values are meant; empty fields do not count.
type pick struct {
	name, id, set string
	pattern       *regexp.Regexp
}

// means tells whether a name is among them.
func (p pick) means(name string) bool {
	return (p.name == "" || name == p.name) && (p.pattern == nil || p.pattern.MatchString(name))
}

// find returns the values that are meant, in the order of the document.
func (p place) find(root *cib.Element, which pick) []value {
	var out []value
	for _, set := range p.parent(root).All(p.setTag) {
		if which.set != "" && set.ID() != which.set {
			continue
		}
		for _, nv := range set.All("nvpair") {
			renamed := p.scope == "crm_config" && cib.OptionName(nv.Get("name")) == cib.OptionName(which.name)
			if (renamed || which.means(nv.Get("name"))) && (which.id == "" || nv.ID() == which.id) {
				out = append(out, value{set, nv})
			}
		}
	}
	return out
}

// update returns the change that gives a name a value: in place where there is
// one, otherwise in the set that is meant or else that of the place's own id, as
// Pacemaker's command does.
func (p place) update(found []value, which pick, val string) cib.Op {
	nv := cib.New("nvpair")
	setID := which.set
	switch {
	case len(found) > 0:
		setID = found[0].set.ID()
		nv = nv.WithAttr("id", found[0].nvpair.ID())
		which.name = found[0].nvpair.Get("name") // an option with two names keeps the one it has
	default:
		if setID == "" {
			setID = p.setID
		}
		id := which.id
		if id == "" {
			id = cib.AsID(setID + "-" + which.name)
		}
		nv = nv.WithAttr("id", id)
	}
	if which.name != "" {
		nv = nv.WithAttr("name", which.name)
	}
	e := cib.New(p.setTag, "id", setID).WithChild(nv.WithAttr("value", val))
	for i := len(p.path) - 1; i >= 0; i-- {
		up := cib.New(p.path[i][0])
		if p.path[i][1] != "" {
			up = up.WithAttr("id", p.path[i][1])
		}
		e = up.WithChild(e)
	}
	return cib.Op{Verb: cib.VerbModify, AllowCreate: true, XML: cib.New("cib").WithChild(e)}
}

// remove returns the change that deletes one value.
func (p place) remove(v value) cib.Op {
	return cib.Op{Verb: cib.VerbDelete, XPath: fmt.Sprintf("//%s[@id=%s]/nvpair[@id=%s]", p.setTag, quoted(v.set.ID()), quoted(v.nvpair.ID()))}
}

// quoted returns a string as XPath has it; an id never holds both quotes.
func quoted(s string) string {
	if strings.Contains(s, "'") {
		return `"` + s + `"`
	}
	return "'" + s + "'"
}

// stateOf returns the state of the node of a place, or nil.
func stateOf(root *cib.Element, p place) *cib.Element {
	p.path = p.path[:len(p.path)-1]
	return p.parent(root)
}
