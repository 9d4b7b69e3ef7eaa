// Package limits holds the limits of docs/limits.md that a running cluster enforces.
//
// They apply where a change enters the cluster, never where it is replicated or read
// from disk: stored state always opens, and members of different versions agree.
package limits

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/quorate/quorate/cib"
)

// Limits of a configuration.
const (
	Nodes          = 64
	Resources      = 10_000
	Instances      = 20_000 // primitives, with each copy in a clone
	CloneInstances = 1024   // primitives in one clone
	Elements       = 250_000
	Attributes     = 100 // of one element
	ValueBytes     = 64 << 10
	ResourceBytes  = 128 << 10 // one primitive
	DocumentBytes  = 16 << 20
	ReasonBytes    = 4 << 10
)

// Limits of a daemon's clients.
const (
	RequestBytes      = 24 << 20 // holds DocumentBytes in base64
	Clients           = 1024
	ClientsPerProcess = 512
	// Accounts other than root and hacluster on the node share a part of Clients.
	UnprivilegedClients = 256
	ClientsPerAccount   = 64
	// ConsoleClients are on a socket of their own.
	ConsoleClients = 256
)

// Excess is a limit that is exceeded.
type Excess struct {
	// ID and Line are those of the element at fault, if there is one.
	ID   string
	Line int
	// Subject has Count of Unit, where Limit are allowed.
	Subject, Unit string
	Count, Limit  int
}

func (x Excess) Error() string {
	return fmt.Sprintf("%s has %d %s; the limit is %d", x.Subject, x.Count, x.Unit, x.Limit)
}

// Admit refuses a change that exceeds a limit, unless the configuration was at least
// as far beyond it before: such a configuration can be repaired step by step.
func Admit(before, after *cib.Element) error {
	found := Exceeded(after)
	if len(found) == 0 {
		return nil
	}
	had := map[[2]string]int{}
	for _, x := range Exceeded(before) {
		had[[2]string{x.Subject, x.Unit}] = x.Count
	}
	for _, x := range found {
		old := had[[2]string{x.Subject, x.Unit}]
		if old > 0 && x.Subject == whole && (x.Unit == "bytes" || x.Unit == "elements") {
			old += x.Limit / 100 // room for standby, bans and the like
		}
		if x.Count > old {
			return x
		}
	}
	return nil
}

// AdmitEncoded refuses an encoded change that would be expensive even to parse.
func AdmitEncoded(change []byte) error {
	return admitTags(bytes.Count(change, []byte("<"))-bytes.Count(change, []byte("</")), bytes.Count(change, []byte("<primitive ")))
}

// AdmitText is AdmitEncoded for the XML that a user gives; its status does not count.
func AdmitText(xml string) error {
	xml, _, _ = strings.Cut(xml, "<status")
	return admitTags(strings.Count(xml, "<")-strings.Count(xml, "</"), strings.Count(xml, "<primitive "))
}

// admitTags leaves a margin: a patch has more elements than it adds, and a configuration
// that is too large already may be replaced by a smaller one.
func admitTags(elements, primitives int) error {
	switch {
	case elements > 2*Elements:
		return Excess{Subject: "the change", Unit: "elements", Count: elements, Limit: Elements}
	case primitives > 4*Resources:
		return Excess{Subject: "the change", Unit: "resources", Count: primitives, Limit: Resources}
	}
	return nil
}

// AdmitReason refuses the reason of a change that the history should not keep.
func AdmitReason(why string) error {
	if len(why) > ReasonBytes {
		return Excess{Subject: "the reason", Unit: "bytes", Count: len(why), Limit: ReasonBytes}
	}
	return nil
}

// AdmitAttributes refuses the XML of a change in which an element has so many attributes that
// it would be expensive to apply.
func AdmitAttributes(change *cib.Element) (err error) {
	change.Walk(func(e *cib.Element) bool {
		if len(e.Attrs) > Attributes {
			err = Excess{Subject: fmt.Sprintf("<%.100s>", e.Name), Unit: "attributes", Count: len(e.Attrs), Limit: Attributes}
		}
		return err == nil
	})
	return err
}

// AdmitAttribute refuses a transient attribute that the configuration would have no room for.
func AdmitAttribute(name, value string) error {
	if n := max(len(name), len(value)); n > ValueBytes {
		return Excess{Subject: fmt.Sprintf("attribute %.100s", name), Unit: "bytes in one value", Count: n, Limit: ValueBytes}
	}
	return nil
}

// AdmitSize refuses the XML of a change that no configuration has room for.
func AdmitSize(change *cib.Element) error {
	var m meter
	change.Walk(func(e *cib.Element) bool { m.values(e); return true })
	switch {
	case m.bytes <= DocumentBytes:
		return nil
	case len(m.found) > 0:
		return m.found[0]
	}
	return Excess{Subject: "the change", Unit: "bytes", Count: m.bytes, Limit: DocumentBytes}
}

const whole = "the configuration"

// Exceeded returns the limits that the configuration of a document exceeds.
func Exceeded(root *cib.Element) []Excess {
	config := root.First("configuration")
	if config == nil {
		return nil
	}
	m := meter{defaults: config.First("rsc_defaults")}
	for _, n := range config.First("nodes").All("node") {
		if t := n.Get("type"); t != "remote" && t != "ping" {
			m.nodes++
		}
	}
	m.values(root)
	m.walk(config)
	if tickets := root.Path("status", "tickets"); tickets != nil { // they are stored and replicated too
		m.walk(tickets)
	}
	m.limit(nil, "nodes", m.nodes, Nodes)
	m.limit(nil, "resources", m.resources, Resources)
	m.limit(nil, "resource instances", m.resources+m.copies, Instances)
	m.limit(nil, "elements", m.elements, Elements)
	m.limit(nil, "bytes", m.bytes, DocumentBytes)
	return m.found
}

// meter adds up the parts of a configuration.
type meter struct {
	defaults                                  *cib.Element
	nodes, resources, copies, elements, bytes int
	found                                     []Excess
}

// limit compares a count of an element, or with nil of the whole configuration.
func (m *meter) limit(e *cib.Element, unit string, count, limit int) {
	if count <= limit {
		return
	}
	x := Excess{Subject: whole, Unit: unit, Count: count, Limit: limit}
	if e != nil {
		x.ID, x.Line = fmt.Sprintf("%.100s", e.ID()), e.Line
		x.Subject = e.Name + " " + x.ID
	}
	m.found = append(m.found, x)
}

func (m *meter) values(e *cib.Element) {
	m.bytes += len(e.Name) + len("</>") + len(e.Text)
	longest := 0
	for _, a := range e.Attrs {
		m.bytes += len(a.Name) + len(` =""`) + len(a.Value)
		longest = max(longest, len(a.Value))
	}
	m.limit(e, "bytes in one value", longest, ValueBytes)
}

func (m *meter) walk(e *cib.Element) {
	bytes, resources, found := m.bytes, m.resources, len(m.found)
	m.elements++
	m.values(e)
	for _, c := range e.Children {
		m.walk(c)
	}
	switch e.Name {
	case "primitive":
		m.resources++
		if len(m.found) == found {
			m.limit(e, "bytes", m.bytes-bytes, ResourceBytes)
		}
	case "clone", "master":
		members := m.resources - resources
		m.replicated(e, "instances (clone-max times its members)", members*cloneMax(e, cloneMax(m.defaults, m.nodes)), members)
	case "bundle":
		for _, c := range e.Children {
			if n, err := cib.ParseScore(c.Get("replicas")); err == nil {
				m.replicated(e, "replicas", n, 0)
			}
		}
	}
}

// replicated counts the instances of a clone or bundle, some of which are counted already.
func (m *meter) replicated(e *cib.Element, unit string, instances, counted int) {
	m.limit(e, unit, instances, CloneInstances)
	m.copies += max(0, min(instances, CloneInstances)-counted)
}

// cloneMax returns the largest clone-max among the meta attributes of an element.
func cloneMax(e *cib.Element, unset int) int {
	most := -1
	for _, set := range e.All("meta_attributes") {
		for _, nv := range set.All("nvpair") {
			if nv.Get("name") != "clone-max" {
				continue
			}
			if n, err := cib.ParseScore(nv.Get("value")); err == nil {
				most = max(most, n)
			}
		}
	}
	if most < 0 {
		return unset
	}
	return most
}
