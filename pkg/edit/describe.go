package edit

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// Constraint is a constraint in words.
type Constraint struct {
	ID    string `json:"id"`
	Text  string `json:"text"`
	Score string `json:"score,omitempty"`
}

// Constraints describes the constraints of a document.
func Constraints(root *cib.Element) []Constraint {
	out, d := []Constraint{}, describer{root, time.Now()}
	for _, e := range constraints(root) {
		out = append(out, Constraint{e.ID(), d.constraint(e), e.Get("score")})
	}
	return out
}

// ConstraintsOn describes those that name a resource, a member of it, or what it is part of.
func ConstraintsOn(root *cib.Element, e *cib.Element) (out []Constraint) {
	names := map[string]bool{}
	for _, x := range append(pathTo(root.Path("configuration", "resources"), e.ID()), resourcesIn(e)...) {
		names[x.ID()] = true
	}
	d := describer{root, time.Now()}
	for _, c := range constraints(root) {
		if !c.Walk(func(x *cib.Element) bool {
			return !names[x.Get("rsc")] && !names[x.Get("with-rsc")] && !names[x.Get("first")] && !names[x.Get("then")] && (x.Name != "resource_ref" || !names[x.ID()])
		}) {
			out = append(out, Constraint{c.ID(), d.constraint(c), c.Get("score")})
		}
	}
	return out
}

// describer needs the document to follow references, and the time to tell what has expired.
type describer struct {
	root *cib.Element
	now  time.Time
}

func (d describer) constraint(e *cib.Element) string {
	var parts []string
	switch e.Name {
	case "rsc_location":
		parts = d.location(e)
	case "rsc_colocation":
		parts = d.colocation(e)
	case "rsc_order":
		parts = d.order(e)
	case "rsc_ticket":
		parts = []string{d.subject(e, "rsc-role") + " needs the ticket " + e.Get("ticket"), "loss-policy=" + cmp.Or(e.Get("loss-policy"), "stop")}
	default:
		return e.Name
	}
	for _, rule := range e.First("lifetime").All("rule") {
		parts = append(parts, "lifetime: "+d.condition(d.resolve(rule), 0))
	}
	return strings.Join(parts, "; ")
}

// resolve follows an id-ref.
func (d describer) resolve(e *cib.Element) *cib.Element {
	if ref := e.Get("id-ref"); ref != "" {
		d.root.First("configuration").Walk(func(x *cib.Element) bool {
			if x.Name == e.Name && x.ID() == ref {
				e = x
			}
			return true
		})
	}
	return e
}

// inRole names a resource in a role. Started is the default, and means any.
func inRole(name, role string) string {
	if role, _ = cib.CanonicalRole(role); role == "" || role == "Started" {
		return name
	}
	return strings.ToLower(role) + " " + name
}

// subject names the resources that a location or ticket constraint is about.
func (d describer) subject(e *cib.Element, roleAttribute string) string {
	name := e.Get("rsc")
	if pattern := e.Get("rsc-pattern"); strings.HasPrefix(pattern, "!") {
		name = "each resource that does not match " + pattern[1:]
	} else if pattern != "" {
		name = "each resource that matches " + pattern
	}
	var sets []string
	for _, set := range e.All("resource_set") {
		set = d.resolve(set)
		sets = append(sets, inRole(members(set, ", "), set.Get("role")))
	}
	if len(sets) > 0 {
		name = "each of " + strings.Join(sets, " and ")
	}
	return inRole(name, e.Get(roleAttribute))
}

// members lists a resource set, in parentheses if it has several.
func members(set *cib.Element, separator string) string {
	var ids []string
	for _, ref := range set.All("resource_ref") {
		ids = append(ids, ref.ID())
	}
	if len(ids) == 1 {
		return ids[0]
	}
	return "(" + strings.Join(ids, separator) + ")"
}

func isFalse(value string) bool {
	b, err := cib.ParseBool(value)
	return err == nil && !b
}

func preference(score string) string {
	switch n, err := cib.ParseScore(score); {
	case err == nil && n == 0:
		return "is allowed on"
	case n < 0:
		return "avoids"
	}
	return "prefers"
}

func (d describer) location(e *cib.Element) (parts []string) {
	subject := d.subject(e, "role")
	if node := e.Get("node"); node != "" {
		parts = append(parts, subject+" "+preference(e.Get("score"))+" "+node)
	}
	for _, rule := range e.All("rule") {
		rule = d.resolve(rule)
		who := subject
		if role := rule.Get("role"); role != "" {
			who = inRole(d.subject(e, ""), role)
		}
		score := rule.Get("score")
		parts = append(parts, fmt.Sprintf("%s %s %s (score %s)", who, preference(score), d.where(rule), cmp.Or(score, "from the attribute "+rule.Get("score-attribute"))))
	}
	if v := e.Get("resource-discovery"); v != "" && v != "always" {
		parts = append(parts, "resource-discovery="+v)
	}
	return parts
}

// where says which nodes a rule selects, and when.
func (d describer) where(rule *cib.Element) string {
	if rule.Get("boolean-op") == "or" {
		return "nodes where " + d.condition(rule, 0)
	}
	nodes, tests, times := "every node", []string{}, []string{}
	for _, x := range rule.Children {
		switch {
		case !x.IsElement():
		case x.Name == "date_expression":
			times = append(times, d.period(x))
		case nodes == "every node" && x.Get("attribute") == "#uname" && x.Get("operation") == "eq" && cmp.Or(x.Get("value-source"), "literal") == "literal":
			nodes = x.Get("value")
		default:
			tests = append(tests, d.test(x, 0))
		}
	}
	if len(tests) > 0 {
		nodes += " where " + strings.Join(tests, " and ")
	}
	return strings.TrimSpace(nodes + " " + strings.Join(times, " and "))
}

// maxRuleDepth ends rules that refer to themselves.
const maxRuleDepth = 4

func (d describer) condition(rule *cib.Element, depth int) string {
	var tests []string
	for _, x := range rule.Children {
		if x.IsElement() {
			tests = append(tests, d.test(x, depth))
		}
	}
	return strings.Join(tests, " "+cmp.Or(rule.Get("boolean-op"), "and")+" ")
}

var comparisons = map[string]string{"eq": "=", "ne": "!=", "lt": "<", "lte": "<=", "gt": ">", "gte": ">="}

func (d describer) test(x *cib.Element, depth int) string {
	name, op := x.Get("attribute"), x.Get("operation")
	switch {
	case x.Name == "rule" && depth < maxRuleDepth:
		return "(" + d.condition(d.resolve(x), depth+1) + ")"
	case x.Name == "date_expression":
		return d.period(x)
	case x.Name != "expression":
		return x.Name + " " + cmp.Or(x.ID(), x.Get("id-ref"))
	case op == "defined", op == "not_defined":
		return name + " is " + strings.ReplaceAll(op, "_", " ")
	}
	value := Masker().Value(name, x.Get("value"))
	switch x.Get("value-source") {
	case "param":
		value = "its parameter " + value
	case "meta":
		value = "its meta attribute " + value
	}
	return name + " " + cmp.Or(comparisons[op], op) + " " + value
}

func (d describer) period(x *cib.Element) string {
	var words []string
	start, end, op := x.Get("start"), x.Get("end"), x.Get("operation")
	if op == "date_spec" {
		return "during " + fields(x.First("date_spec"))
	}
	if start != "" && op != "lt" {
		words = append(words, "from "+d.moment(start))
	}
	if end != "" && op != "gt" {
		words = append(words, "until "+d.moment(end))
		if t, err := cib.ParseTime(end, d.now); err == nil && t.Before(d.now) {
			words = append(words, "(expired)")
		}
	} else if duration := x.First("duration"); duration != nil {
		words = append(words, "for "+fields(duration))
	}
	return strings.Join(words, " ")
}

// moment writes a time in UTC, as moves store it, in the local zone like all other times. Other forms stay as they were written.
func (d describer) moment(text string) string {
	if t, err := cib.ParseTime(text, d.now); err == nil && strings.HasSuffix(text, "Z") {
		return t.In(d.now.Location()).Format("2006-01-02 15:04:05 MST")
	}
	return text
}

// fields lists the units of a date_spec or duration.
func fields(e *cib.Element) string {
	var list []string
	if e != nil {
		for _, a := range e.Attrs {
			if a.Name != "id" {
				list = append(list, a.Name+"="+a.Value)
			}
		}
	}
	return strings.Join(list, " ")
}

// together says how a score ties resources to each other: "runs with", or "run together".
func together(score string, plural bool) string {
	n, _ := cib.ParseScore(score)
	verb, wish, how := "runs", "prefers to run", map[bool]string{true: "with", false: "apart from"}
	if plural {
		verb, wish, how = "run", "prefer to run", map[bool]string{true: "together", false: "apart"}
	}
	if max(n, -n) < int(pengine.Infinity) {
		verb = wish
	}
	return verb + " " + how[n >= 0]
}

func (d describer) colocation(e *cib.Element) (parts []string) {
	score, previous := e.Get("score"), ""
	if e.First("resource_set") == nil {
		parts = append(parts, inRole(e.Get("rsc"), e.Get("rsc-role"))+" "+together(score, false)+" "+inRole(e.Get("with-rsc"), e.Get("with-rsc-role")))
	}
	for _, set := range e.All("resource_set") {
		set = d.resolve(set)
		name, several := inRole(members(set, ", "), set.Get("role")), len(set.All("resource_ref")) > 1
		if previous != "" { // a set depends on the one after it
			parts = append(parts, previous+" "+together(score, false)+" "+name)
		}
		if several && !isFalse(set.Get("sequential")) {
			parts = append(parts, name+" "+together(cmp.Or(set.Get("score"), score), true))
		} else if several && len(e.All("resource_set")) == 1 {
			parts = append(parts, name+" do not depend on each other")
		}
		if previous = name; several {
			previous = "each of " + name
		}
	}
	if name := e.Get("node-attribute"); name != "" && name != "#uname" {
		parts = append(parts, "nodes with the same "+name+" count as one")
	}
	return parts
}

func (d describer) order(e *cib.Element) []string {
	var steps []string
	for _, set := range e.All("resource_set") {
		set = d.resolve(set)
		step := members(set, ", then ")
		if isFalse(set.Get("sequential")) {
			if step = members(set, " and "); isFalse(set.Get("require-all")) {
				step = members(set, " or ")
			}
		}
		steps = append(steps, cmp.Or(set.Get("action"), "start")+" "+step)
	}
	if len(steps) == 0 {
		first := cmp.Or(e.Get("first-action"), "start")
		steps = []string{first + " " + e.Get("first"), cmp.Or(e.Get("then-action"), first) + " " + e.Get("then")}
	}
	parts, kind := []string{strings.Join(steps, ", then ")}, e.Get("kind")
	switch {
	case kind == "Serialize":
		return append(parts, "only never at the same time")
	case kind == "Optional", kind == "" && e.Get("score") == "0":
		parts = append(parts, "only if both are due")
	}
	if isFalse(e.Get("require-all")) {
		parts = append(parts, "one instance is enough")
	}
	if isFalse(e.Get("symmetrical")) {
		parts = append(parts, "not in reverse")
	}
	return parts
}
