package plan

import (
	"strings"

	"github.com/quorate/quorate/cib"
)

// Names of constraints that --move and --ban make.
const (
	preferPrefix = "cli-prefer-"
	BanPrefix    = "cli-ban-"
)

// Preference is the constraint of --move: a resource belongs on a node, until a time
// as "2006-01-02 15:04:05Z" if end is not "".
func Preference(r, role, node, end string) *cib.Element {
	e := cib.New("rsc_location", "id", cib.AsID(preferPrefix+r), "rsc", r, "role", role)
	if end == "" {
		return e.WithAttr("node", node).WithAttr("score", "INFINITY")
	}
	return e.WithChild(cib.New("rule", "id", preferPrefix+"rule-"+r, "score", "INFINITY", "boolean-op", "and").WithChildren(
		cib.New("expression", "id", preferPrefix+"expr-"+r, "attribute", "#uname", "operation", "eq", "value", node, "type", "string"),
		cib.New("date_expression", "id", preferPrefix+"lifetime-end-"+r, "operation", "lt", "end", end)))
}

// Temporary returns the constraints of --move and --ban in a document, of one resource
// or all (r ""), of one node or all; with anyPreference also preferences of other nodes.
func Temporary(root *cib.Element, r, node string, anyPreference bool) (out []*cib.Element) {
	for _, e := range root.Path("configuration", "constraints").All("rsc_location") {
		rsc := e.Get("rsc")
		prefer, ban := e.ID() == preferPrefix+rsc, strings.HasPrefix(e.ID(), BanPrefix)
		if !prefer && !ban || r != "" && rsc != r || node != "" && nodeOf(e) != node && !(prefer && anyPreference) {
			continue
		}
		out = append(out, e)
	}
	return out
}

// nodeOf is the node that a constraint is about.
func nodeOf(e *cib.Element) string {
	if n, ok := e.Lookup("node"); ok {
		return n
	}
	for _, x := range e.First("rule").All("expression") {
		if x.Get("attribute") == "#uname" {
			return x.Get("value")
		}
	}
	return ""
}
