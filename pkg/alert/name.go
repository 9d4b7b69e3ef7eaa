package alert

import "github.com/quorate/quorate/cib"

// NameOption is the cluster option with which messages begin. Unlike the name in ha.cf, it can be changed at any time.
const NameOption = "cluster-name"

// ClusterName returns the value of [NameOption] in a document, or else the name from ha.cf.
func ClusterName(root *cib.Element, fromHACF string) string {
	for _, set := range root.Path("configuration", "crm_config").All("cluster_property_set") {
		for _, p := range set.All("nvpair") {
			if p.Get("name") == NameOption && p.Get("value") != "" {
				return p.Get("value")
			}
		}
	}
	return fromHACF
}
