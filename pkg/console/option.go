package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/options"
)

// Option is a cluster option.
type Option struct {
	Name, Type, Default, Meaning string
	// Value is what is configured, "" for nothing; Set tells that something is.
	Value string
	Set   bool
	// Allowed are the values of a select.
	Allowed []string
	// Own options are written by the cluster.
	Own bool
}

func optionsView(ctx context.Context, q *question) ([]Option, error) {
	root, err := q.document(ctx)
	if err != nil {
		return nil, err
	}
	if root.Path("configuration", "crm_config") == nil {
		return nil, fmt.Errorf("%w: the cluster options are not for this account to read", cib.ErrDenied)
	}
	return Options(root), nil
}

// Options lists all cluster options with their values: what an administrator has set
// comes first.
func Options(root *cib.Element) (out []Option) {
	for _, p := range options.Cluster() {
		o := Option{Name: p.Name, Type: p.Type, Default: p.Default, Meaning: p.Meaning, Allowed: p.Allowed, Own: p.Own()}
		if nv := optionIn(root, o.Name); nv != nil {
			o.Value, o.Set = nv.Get("value"), true
		}
		if !slices.ContainsFunc(out, func(x Option) bool { return x.Name == cib.OptionName(o.Name) }) {
			out = append(out, o)
		}
	}
	slices.SortFunc(out, func(a, b Option) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Name, b.Name))
	})
	return out
}

func (o Option) rank() int {
	switch {
	case o.Own:
		return 2
	case o.Set:
		return 0
	}
	return 1
}

// optionIn returns the nvpair of an option.
func optionIn(root *cib.Element, name string) (nv *cib.Element) {
	for _, s := range root.Path("configuration", "crm_config").All("cluster_property_set") {
		for _, x := range s.All("nvpair") {
			// Of an option's two names, the newer one counts.
			if cib.OptionName(x.Get("name")) == name && (nv == nil || x.Get("name") != name) {
				nv = x
			}
		}
	}
	return nv
}

// checkOption refuses an option that does not exist, and a value that it cannot have.
func checkOption(root *cib.Element, name, value string) error {
	options := Options(root)
	i := slices.IndexFunc(options, func(o Option) bool { return o.Name == name && !o.Own })
	switch {
	case i < 0:
		return fmt.Errorf("%w: cluster option %q", errUnknown, name)
	case value == "":
		return nil
	}
	return checkValue(options[i], value)
}

func checkValue(o Option, value string) error {
	var err error
	want := ""
	switch o.Type {
	case "boolean":
		_, err = cib.ParseBool(value)
		want = "true or false"
	case "time":
		_, err = cib.ParseInterval(value)
		want = "a time such as 30s"
	case "integer":
		_, err = cib.ParseScore(value)
		want = "a whole number"
	case "select":
		want = "one of " + strings.Join(o.Allowed, ", ")
		if !slices.Contains(o.Allowed, value) {
			err = errInvalid
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %s=%q, where %s is expected", errInvalid, o.Name, value, want)
	}
	return nil
}
