package cib

import "slices"

// dateParts are the attributes and children that each operation of a
// date_expression reads. Heartbeat 2 allowed the others too.
var dateParts = map[string][]string{
	"in_range":  {"start", "end", "duration"},
	"gt":        {"start"},
	"lt":        {"end"},
	"date_spec": {"date_spec"},
}

func (u *upgrader) dateExpression(e *Element, owner string) *Element {
	op, ok := e.Lookup("operation")
	if !ok {
		u.say(e, owner, Added, "operation=\"in_range\" is written down: it was the default")
		op, e = "in_range", e.WithAttr("operation", "in_range")
	}
	nested := func(join string, a, b *Element) *Element {
		u.say(e, owner, Changed, "the date expression is now a rule of two: operation=%q no longer takes a range", op)
		return New("rule", "id", e.ID()+"-rule", "score", "0", "boolean-op", join).WithChildren(a, b)
	}
	span := func() *Element { return dateOperation(e, "in_range").WithAttr("id", e.ID()+"-range") }
	start, end := e.Get("start"), e.Get("end")
	switch {
	case dateParts[op] == nil:
		return e
	case op == "date_spec" && start+end != "":
		return nested("and", dateOperation(e, op), span())
	case op == "lt" && end == "" && start != "" && e.First("duration") != nil:
		return nested("or", dateOperation(e, op).WithAttr("end", start), span())
	}
	out := dateOperation(e, op)
	if !Equal(out, e) {
		u.say(e, owner, Changed, "what operation=%q does not read is left out of the date expression", op)
	}
	return out
}

// dateOperation returns a date_expression with an operation and only the parts it reads.
func dateOperation(e *Element, op string) *Element {
	unread := func(name string) bool { return !slices.Contains(dateParts[op], name) }
	for _, name := range []string{"start", "end"} {
		if unread(name) {
			e = e.WithoutAttr(name)
		}
	}
	return e.WithAttr("operation", op).WithChildren(slices.DeleteFunc(slices.Clone(e.Children), func(c *Element) bool { return c.IsElement() && unread(c.Name) })...)
}
