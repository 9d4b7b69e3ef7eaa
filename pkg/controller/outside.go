package controller

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// A start succeeds on a copy that somebody has started outside the cluster, and the copy may not
// have the data: a file system would be mounted over its directory. So a known copy is probed first,
// and the policy engine then stops it like any second one.

// outsidePrefix and a resource name the transient attribute of a node that has noticed such a copy.
const outsidePrefix = "#outside-"

// RunsOutside takes the resources that are active on this node although the cluster has not started them.
func (m *Machine) RunsOutside(now time.Time, resources []string) {
	for _, name := range slices.Sorted(maps.Keys(m.attrs)) {
		if id, outside := strings.CutPrefix(name, outsidePrefix); outside && !slices.Contains(resources, id) {
			m.Attribute(now, name, nil)
		}
	}
	for _, id := range resources {
		if m.attrs[outsidePrefix+id] == "" {
			m.Attribute(now, outsidePrefix+id, ptr("true"))
		}
	}
}

// ReportedOutside names the members that report a copy of a resource outside the cluster.
func (m *Machine) ReportedOutside(resource string) (nodes []string) {
	for _, state := range m.Document().First("status").All("node_state") {
		reports := slices.ContainsFunc(state.Path("transient_attributes", "instance_attributes").All("nvpair"), func(nv *cib.Element) bool {
			return nv.Get("name") == outsidePrefix+resource
		})
		if reports && m.view.Has(state.Get("uname")) {
			nodes = append(nodes, state.Get("uname"))
		}
	}
	return nodes
}

// probeOutside has the next decision probe for the copies on which a graph would start, and reports
// whether there are any. Each is probed once, for the node's report may be out of date.
func (m *Machine) probeOutside(g *pengine.Graph) (found bool) {
	reported := func(at historyAt) bool {
		n := m.dc.byName(at.node)
		return n != nil && n.attrs[outsidePrefix+at.id] != ""
	}
	m.dc.probedOutside = slices.DeleteFunc(m.dc.probedOutside, func(at historyAt) bool {
		n := m.dc.byName(at.node)
		return n == nil || !reported(at) && n.hist.rsc[at.id] != nil
	})
	for _, a := range g.Actions {
		if a.Kind != pengine.RscOp || a.Primitive == nil || a.Operation != "start" {
			continue
		}
		at := historyAt{a.Node, a.Primitive.ID}
		if !reported(at) || slices.Contains(m.dc.probedOutside, at) {
			continue
		}
		if n := m.dc.byName(at.node); n.hist.rsc[at.id] != nil && !mayBeActive(n.hist.rsc[at.id]) && n.hist.uneventful(at.id) {
			n.hist.forget(at.id)
			m.touched(n)
			m.dc.probedOutside, found = append(m.dc.probedOutside, at), true
		}
	}
	return found
}

// afterOutsideProbes orders the starts on a node after its probes for such copies. The policy engine
// orders only the start of the probed resource, and not that of the file system below it.
func (m *Machine) afterOutsideProbes(g *pengine.Graph) {
	for _, probe := range g.Actions {
		if !isProbe(probe) || !slices.Contains(m.dc.probedOutside, historyAt{probe.Node, probe.Primitive.ID}) {
			continue
		}
		before := ancestors(g, []int{probe.ID})
		for _, a := range g.Actions {
			if a.Kind == pengine.RscOp && a.Operation == "start" && a.Node == probe.Node && !before[a.ID] && !slices.Contains(a.Inputs, probe.ID) {
				a.Inputs = append(slices.Clone(a.Inputs), probe.ID)
			}
		}
	}
}
