package pengine

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// The node attributes that have a meaning in every configuration.
var (
	reservedAttributes = []string{"standby", "maintenance", "shutdown", "terminate", "probe_complete", "resource-discovery-enabled", "site-name", NoCarrierAttribute, NoPathAttribute, NotReadyAttribute}
	reservedPrefixes   = []string{"#", "fail-count-", "last-failure-", "master-", BackoffPrefix, unfitPrefix}
)

// UsedAttributes returns a test for the node attributes that can influence a decision
// under the configuration of root. If root is nil, only the reserved names pass.
func UsedAttributes(root *cib.Element) func(name string) bool {
	named, prefixes := map[string]bool{}, slices.Clip(reservedPrefixes)
	root.First("configuration").Walk(func(e *cib.Element) bool {
		for _, a := range e.Attrs {
			// attribute, score-attribute, node-attribute, target-attribute
			if !strings.HasSuffix(a.Name, "attribute") {
				continue
			}
			named[a.Value] = true
			if prefix, _, submatch := strings.Cut(a.Value, "%"); submatch {
				prefixes = append(prefixes, prefix)
			}
		}
		return true
	})
	return func(name string) bool {
		return named[name] || slices.Contains(reservedAttributes, name) ||
			slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
	}
}
