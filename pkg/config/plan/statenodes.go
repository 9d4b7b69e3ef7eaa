package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

func nodeNamed(section *cib.Element, node *cib.Element) *cib.Element {
	for _, n := range section.All("node") {
		if strings.EqualFold(n.Get("uname"), node.Get("uname")) {
			return n
		}
	}
	return nil
}

// nodes keeps the cluster's own list. An attribute that no rule reads counts as an agent's.
func (k *keeper) nodes(old, e *cib.Element) *cib.Element {
	live := k.live.Path("configuration", "nodes")
	if live.First("node") == nil {
		return e
	}
	for _, n := range e.All("node") {
		if nodeNamed(live, n) == nil {
			k.notes = append(k.notes, fmt.Sprintf("%s is not a node of this cluster and is left out; quorate node add adds nodes", n.Get("uname")))
		}
	}
	out := live
	for _, node := range live.All("node") {
		n := nodeNamed(e, node)
		if n == nil {
			if k.edited && e.First("node") != nil {
				k.notes = append(k.notes, fmt.Sprintf("%s stays a node of this cluster; quorate node remove removes nodes", node.Get("uname")))
			}
			out = out.WithReplaced(node, k.withFreeIDs(node))
			continue
		}
		n = k.carry(node.Get("uname"), nodeNamed(old, node), n.WithAttr("id", node.ID()).WithAttr("uname", node.Get("uname")), "instance_attributes", func(name string) bool {
			if k.stripping && !k.listing && isHealth(name) { // a new cluster must avoid that node too
				return false
			}
			if k.declared && !k.listing { // an agent may have set it, even if a rule reads it
				return true
			}
			return !k.edited && (name != "site-name" && k.reserved(name) || agentWrites(name) || !k.read(name) && pairNamed(node, "instance_attributes", name) != nil)
		})
		if !k.edited && !k.live.Path("configuration", "resources").Walk(func(r *cib.Element) bool { return r.Get("type") != "NodeUtilization" }) {
			n = k.carry(node.Get("uname"), nodeNamed(old, node), n, "utilization", measured(node))
		}
		out = out.WithReplaced(node, n)
	}
	return out
}

// agentWrites tells the permanent attributes in which well-known agents record the state of replication.
func agentWrites(attribute string) bool {
	return strings.HasSuffix(attribute, "-data-status") || strings.HasSuffix(attribute, "-xlog-loc") || strings.HasSuffix(attribute, "-master-baseline") ||
		strings.HasPrefix(attribute, "hana_") || strings.HasPrefix(attribute, "lpa_")
}

func isHealth(attribute string) bool { return strings.HasPrefix(attribute, "#health") }

// measured tests for the utilization of an element that the agents NodeUtilization and VirtualDomain write.
func measured(e *cib.Element) func(string) bool {
	return func(name string) bool {
		return slices.Contains([]string{"cpu", "host_memory", "hv_memory"}, name) && pairNamed(e, "utilization", name) != nil
	}
}
