package configcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// AdmitForOlder refuses a change that brings in what the named members, which run the
// previous release, would reject or silently ignore.
func AdmitForOlder(before, after *cib.Element, older []string) error {
	if len(older) == 0 {
		return nil
	}
	had := recent(before)
	for _, what := range recent(after) {
		if !slices.Contains(had, what) {
			return fmt.Errorf("%w: the version on %s does not know %s; upgrade all nodes first", cib.ErrSchema, strings.Join(older, ", "), what)
		}
	}
	return nil
}

// recent lists the schemas and options in a document that came after Pacemaker 2.1.5.
func recent(root *cib.Element) (out []string) {
	schema := root.Get("validate-with")
	if v, ok := strings.CutPrefix(schema, "pacemaker-"); ok && v != "next" && cib.CompareDotted(v, "3.9") > 0 {
		out = append(out, "the schema "+schema)
	}
	c := checker{config: root.First("configuration")}
	for _, p := range c.pairs(c.config.First("crm_config").All("cluster_property_set")...) {
		if cib.OptionName(p.name) != p.name || p.name == "no-quorum-policy" && p.value == "fence" {
			out = append(out, p.name+"="+p.value)
		}
	}
	return out
}
