package standin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/config/options"
)

// lists are the values of --list-options, each with the name by which clients know it.
var lists = map[string]struct {
	name, title string
	options     func() []options.Option
}{
	"cluster":   {"cluster-options", "Cluster options", options.Cluster},
	"fencing":   {"fence-attributes", titles["fenced"], options.Device},
	"primitive": {"primitive-meta", "Meta attributes of primitives", options.Primitive},
}

// ListOptions answers --list-options=KIND for a command that takes these kinds. Text has the
// advanced and deprecated options only with all; the other forms always have them, marked.
func ListOptions(t *compat.Tool, kind string, all bool, kinds ...string) error {
	list, known := lists[kind]
	if !known || !slices.Contains(kinds, kind) {
		return compat.Usage("Invalid --list-options value '%s'. Allowed values: %s", kind, strings.Join(kinds, ", "))
	}
	var params []*cib.Element
	var usual, advanced, deprecated []options.Option
	seen := map[string]bool{}
	for _, o := range list.options() {
		if seen[o.Name] { // several programs use it
			continue
		}
		seen[o.Name] = true
		p := parameter(o, false).WithAttr("advanced", digit(o.Advanced)).WithAttr("generated", digit(o.Own()))
		switch {
		case o.Deprecated:
			p = p.WithChildren(append([]*cib.Element{cib.New("deprecated")}, p.Children...)...)
			deprecated = append(deprecated, o)
		case o.Advanced:
			advanced = append(advanced, o)
		default:
			usual = append(usual, o)
		}
		params = append(params, p)
	}
	t.Add(agent(list.name, list.title, params))
	t.Printf("%s\n", list.title)
	printOptions(t, "", usual)
	if all {
		printOptions(t, "ADVANCED OPTIONS", advanced)
		printOptions(t, "DEPRECATED OPTIONS", deprecated)
	}
	return nil
}

func digit(yes bool) string {
	if yes {
		return "1"
	}
	return "0"
}

func printOptions(t *compat.Tool, heading string, list []options.Option) {
	indent := "  "
	if heading != "" && len(list) > 0 {
		t.Printf("\n  * %s:\n", heading)
		indent = "    "
	}
	for _, o := range list {
		t.Printf("\n%s* %s: %s\n%[1]s  * Possible values: %[4]s\n", indent, o.Name, o.Meaning, possibleValues(o))
	}
}

func possibleValues(o options.Option) string {
	var values []string
	for _, v := range o.Allowed {
		if values = append(values, fmt.Sprintf("%q", v)); v == o.Default {
			values[len(values)-1] += " (default)"
		}
	}
	switch {
	case values != nil:
		return strings.Join(values, ", ")
	case o.Default == "":
		return o.Type + " (no default)"
	}
	return fmt.Sprintf("%s (default: %q)", o.Type, o.Default)
}
