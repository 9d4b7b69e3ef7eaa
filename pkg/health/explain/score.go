package explain

import (
	"strings"

	"github.com/quorate/quorate/pengine"
)

// Value is what a contribution does to the sum, as text.
func Value(c pengine.Contribution) string {
	switch {
	case c.Replaces:
		return "=" + c.Value.String()
	case c.Value > 0:
		return "+" + c.Value.String()
	}
	return c.Value.String()
}

// Label names what a contribution comes from.
func Label(c pengine.Contribution) string {
	out := []string{c.Kind}
	if c.ID != "" {
		out = append(out, c.ID)
	}
	switch {
	case c.With == "":
	case c.Kind == "colocated":
		out = append(out, "of "+c.With)
	default:
		out = append(out, "with "+c.With)
	}
	if c.Option != "" && c.Option != c.Kind {
		out = append(out, "("+c.Option+")")
	}
	return strings.Join(out, " ")
}
