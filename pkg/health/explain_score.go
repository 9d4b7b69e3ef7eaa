package health

import (
	"strings"

	"github.com/quorate/quorate/pengine"
)

// ScoreValue is what a contribution does to the sum, as text.
func ScoreValue(c pengine.Contribution) string {
	switch {
	case c.Replaces:
		return "=" + c.Value.String()
	case c.Value > 0:
		return "+" + c.Value.String()
	}
	return c.Value.String()
}

// ScoreLabel names what a contribution comes from.
func ScoreLabel(c pengine.Contribution) string {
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
