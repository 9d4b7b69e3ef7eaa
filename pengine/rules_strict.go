package pengine

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
)

// malformed says what is wrong with an expression that its schema allows, or "".
// Pacemaker 2 skips the faulty part; in Pacemaker 3 the expression does not pass.
func (s *scheduler) malformed(e *cib.Element) string {
	switch e.Name {
	case "expression":
		op := e.Get("operation")
		if _, ok := e.Lookup("value"); !ok && op != "defined" && op != "not_defined" {
			return "it has no value to compare with"
		}
	case "date_expression":
		for _, name := range []string{"start", "end"} {
			if v, set := e.Lookup(name); set {
				if _, ok := parseDate(v, s.now); !ok {
					return fmt.Sprintf("%s=%q is not a date", name, v)
				}
			}
		}
		for _, c := range e.Children {
			for _, a := range s.deref(c).Attrs {
				_, err := strconv.Atoi(a.Value)
				switch {
				case a.Name == "id":
				case c.Name == "duration" && err != nil:
					return fmt.Sprintf("%s=%q is not a number", a.Name, a.Value)
				case c.Name == "date_spec" && !isRange(a.Value):
					return fmt.Sprintf("%s=%q is not a number or a range", a.Name, a.Value)
				}
			}
		}
	}
	return ""
}

// isRange accepts N, N-M, N- and -M.
func isRange(v string) bool {
	lo, hi, _ := strings.Cut(v, "-")
	return lo+hi != "" && strings.Trim(lo+hi, "0123456789") == ""
}
