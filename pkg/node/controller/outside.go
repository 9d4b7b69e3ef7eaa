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
// have the data: a file system would be mounted over its directory. So a known copy is stopped first.

// outsidePrefix and a resource name the transient attribute of a node that has noticed such a copy.
const outsidePrefix = "#outside-"

// RunsOutside takes the resources that are active on this node although the cluster has not started them.
func (m *Machine) RunsOutside(now time.Time, resources []string) {
	m.mark(now, outsidePrefix, resources, "true")
}

// NotReplicating takes the resources whose replica on this node does not follow its primary.
func (m *Machine) NotReplicating(now time.Time, resources []string) {
	m.mark(now, pengine.NotReplicatingPrefix, resources, itoa64(now.Unix()))
}

// Obstacles takes what keeps resources from working on this node, and the faults in spite of which others run here.
// Each is RESOURCE#CAUSE.
func (m *Machine) Obstacles(now time.Time, obstacles, tolerated []string) {
	m.mark(now, pengine.ToleratedPrefix, tolerated, "true")
	m.mark(now, pengine.ObstaclePrefix, obstacles, "true")
}

// mark gives this node an attribute with the prefix for just these resources. One that it has keeps its value.
func (m *Machine) mark(now time.Time, prefix string, resources []string, value string) {
	for _, name := range slices.Sorted(maps.Keys(m.attrs)) {
		if id, marked := strings.CutPrefix(name, prefix); marked && !slices.Contains(resources, id) {
			m.Attribute(now, name, nil)
		}
	}
	for _, id := range resources {
		if m.attrs[prefix+id] == "" {
			m.Attribute(now, prefix+id, &value)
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

// stopOutsideCopies adds a stop of each reported copy on whose node the graph starts that resource. It precedes
// that start and those that lead to it there, and the stops have the reverse order of the starts.
func (m *Machine) stopOutsideCopies(g *pengine.Graph) {
	stops := map[int]*pengine.GraphAction{} // by their starts
	for _, start := range slices.Clone(g.Actions) {
		if start.Kind != pengine.RscOp || start.Primitive == nil || start.Operation != "start" {
			continue
		}
		n, id := m.dc.byName(start.Node), start.Primitive.ID
		if n == nil || n.attrs[outsidePrefix+id] == "" || n.hist.rsc[id] != nil && mayBeActive(n.hist.rsc[id]) {
			continue
		}
		stop := m.newStop(g, n, *start.Primitive, "it is active here outside the cluster")
		stop.Params = append(stop.Params, agentParams(start)...)
		stops[start.ID], g.Actions = stop, append(g.Actions, stop)
	}
	for _, start := range slices.Sorted(maps.Keys(stops)) {
		stop, before := stops[start], Ancestors(g, []int{start})
		for _, a := range g.Actions {
			if !before[a.ID] || a.Kind != pengine.RscOp || a.Operation != "start" || a.Node != stop.Node {
				continue
			}
			a.Inputs = append(slices.Clone(a.Inputs), stop.ID)
			if below := stops[a.ID]; below != nil && below != stop {
				below.Inputs = append(below.Inputs, stop.ID)
			}
		}
	}
}
