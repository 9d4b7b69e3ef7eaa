package secrets

import (
	"slices"
	"strings"
)

// Placeholder is the value of a secret parameter in the CIB.
const Placeholder = "lrm://"

// ListParam names the parameters that have been filled in from the store.
const ListParam = "CRM_meta_secret_parameters"

// Revealed returns the secrets that were put into params, longest first: one secret
// may contain another.
func Revealed(params map[string]string) (values []string) {
	for name := range strings.FieldsSeq(params[ListParam]) {
		if v := params[name]; v != "" && v != Placeholder {
			values = append(values, v)
		}
	}
	slices.SortFunc(values, func(a, b string) int { return len(b) - len(a) })
	return values
}
