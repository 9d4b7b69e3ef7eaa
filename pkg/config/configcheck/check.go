// Package configcheck finds the mistakes in a configuration that its schema allows:
// unknown agents, parameters and options, unusable values, loops, clashing nodes and
// exceeded limits. Every way of changing a configuration uses it.
package configcheck

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/limits"
)

// Finding is one mistake.
type Finding struct {
	// ID names the object that contains it; Line is 0 if it is not from a text.
	ID   string
	Line int
	// Severity is Error if the object cannot work as written, Warning if a part of it
	// is ignored or suspect, and Info if it may well be intended.
	Severity diag.Severity
	// Text names the object, the mistake and the remedy.
	Text string
	// Missing is the agent, if the mistake is that this node lacks it.
	Missing agentmeta.Name
	// UnknownNode is the name, if the mistake is that no configured node has it.
	UnknownNode string
}

// String returns "SEVERITY: TEXT".
func (f Finding) String() string { return f.Severity.String() + ": " + f.Text }

// In returns the finding as a remark on a file.
func (f Finding) In(file string) diag.Diagnostic {
	return diag.New(file, f.Line, f.Severity, "", f.Text)
}

// Check returns the mistakes in a cib element. Parameters are not checked where the
// catalog is nil, or where an agent gives no metadata before ctx ends.
func Check(ctx context.Context, root *cib.Element, catalog *agentmeta.Catalog) (found []Finding) {
	defer func() { // every daemon checks the same document
		if p := recover(); p != nil {
			found = []Finding{{Severity: diag.Warning, Text: fmt.Sprintf("the check for mistakes failed: %v", p)}}
		}
	}()
	c := newChecker(catalog)
	if c.config = root.First("configuration"); c.config == nil {
		return nil
	}
	c.nodes = c.nodeNames()
	for _, x := range limits.Exceeded(root) {
		c.found = append(c.found, Finding{ID: x.ID, Line: x.Line, Severity: diag.Error, Text: x.Error()})
	}
	c.found = append(c.found, NodeClashes(root)...)
	c.clusterOptions(root)
	c.meta(c.config.First("rsc_defaults"), resourceOptions())
	c.meta(c.config.First("op_defaults"), operationOptions)
	if resources := c.config.First("resources"); resources != nil {
		c.resources(ctx, resources, nil)
		c.loops(root)
		c.rolelessAddresses()
		c.circularChecks()
		c.found = append(c.found, unservable(root)...)
	}
	c.nodeModes()
	c.locations()
	c.fencingLevels()
	return c.found
}

// Added returns the findings that a change has brought.
func Added(before, after []Finding) []Finding {
	had := map[string]bool{}
	for _, f := range before {
		had[f.Text] = true
	}
	return slices.DeleteFunc(slices.Clone(after), func(f Finding) bool { return had[f.Text] })
}

// Change returns the findings that one document has and an earlier one has not.
func Change(ctx context.Context, before, after *cib.Element, catalog *agentmeta.Catalog) []Finding {
	found := Check(ctx, after, catalog)
	if len(found) == 0 {
		return nil
	}
	return Added(Check(ctx, before, catalog), found)
}

// Admit refuses the changes that would harm more than the object that they are about:
// those that exceed a limit, make the identity of a node ambiguous, or tie a service to an
// address that is served without quorum.
func Admit(before, after *cib.Element) error {
	if clashes := Added(NodeClashes(before), NodeClashes(after)); len(clashes) > 0 {
		return fmt.Errorf("%w: %s", cib.ErrSchema, clashes[0].Text)
	}
	if refused := unservable(after); len(refused) > 0 {
		if refused = Added(unservable(before), refused); len(refused) > 0 {
			return fmt.Errorf("%w: %s", cib.ErrBadData, refused[0].Text)
		}
	}
	if err := limits.Admit(before, after); err != nil {
		return fmt.Errorf("%w: %w", cib.ErrBadData, err)
	}
	return nil
}

type checker struct {
	catalog   *agentmeta.Catalog
	config    *cib.Element
	nodes     []string
	agents    map[agentmeta.Name]loaded
	lists     map[string][]agentmeta.Name // by class
	ids       map[[2]string]*cib.Element  // by tag and id; built on first use
	addresses map[netip.Addr]*cib.Element
	found     []Finding
}

func newChecker(catalog *agentmeta.Catalog) *checker {
	return &checker{catalog: catalog, addresses: map[netip.Addr]*cib.Element{}, agents: map[agentmeta.Name]loaded{}, lists: map[string][]agentmeta.Name{}}
}

// add notes a mistake of an object, at one of its elements.
func (c *checker) add(s diag.Severity, object, at *cib.Element, format string, a ...any) {
	c.found = append(c.found, Finding{ID: object.ID(), Line: at.Line, Severity: s, Text: describe(object) + ": " + fmt.Sprintf(format, a...)})
}

func describe(e *cib.Element) string {
	kind := e.Name
	switch kind {
	case "primitive":
		kind = "resource"
	case "op":
		kind = "operation"
	case "rsc_location":
		kind = "location"
	case "rsc_colocation":
		kind = "colocation"
	case "cluster_property_set":
		return "cluster options"
	}
	return strings.TrimSpace(kind + " " + e.ID())
}

func (c *checker) byID(tag, id string) *cib.Element {
	if c.ids == nil {
		c.ids = map[[2]string]*cib.Element{}
		c.config.Walk(func(e *cib.Element) bool {
			c.ids[[2]string{e.Name, e.ID()}] = e
			return true
		})
	}
	return c.ids[[2]string{tag, id}]
}

// deref follows an id-ref.
func (c *checker) deref(e *cib.Element) *cib.Element {
	if ref := e.Get("id-ref"); ref != "" {
		if to := c.byID(e.Name, ref); to != nil {
			return to
		}
	}
	return e
}

// pair is a name and value, and the element that sets it.
type pair struct {
	name, value string
	at          *cib.Element
}

// pairs returns the content of attribute sets, whatever their rules say.
func (c *checker) pairs(sets ...*cib.Element) (out []pair) {
	for _, set := range sets {
		for _, nv := range c.deref(set).All("nvpair") {
			to := c.deref(nv)
			p := pair{to.Get("name"), to.Get("value"), nv}
			if name := nv.Get("name"); name != "" {
				p.name = name
			}
			if !strings.EqualFold(p.value, "#default") {
				out = append(out, p)
			}
		}
	}
	return out
}

// loops finds orderings that no transition can obey.
func (c *checker) loops(root *cib.Element) {
	orders := c.config.First("constraints").All("rsc_order")
	if len(orders) == 0 {
		return
	}
	for _, loop := range pengine.FindOrderLoops(root) {
		f := Finding{Severity: diag.Error, Text: loop.Sentence}
		for _, o := range orders {
			if slices.Contains(loop.Constraints, o.ID()) {
				f.ID, f.Line = o.ID(), o.Line
			}
		}
		c.found = append(c.found, f)
	}
}
