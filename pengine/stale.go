package pengine

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// staleID begins the id of a location that comes from a pass which nothing renews; the attribute follows.
const staleID = "no fresh result of "

// staleBans keeps resources from moving to a node on the strength of a pass of the agent Track
// that no monitor renews, as after maintenance. What runs on that node already stays.
func (s *scheduler) staleBans() (bans []softBan) {
	seen := map[string]bool{}
	var visit func([]*resource)
	visit = func(list []*resource) {
		for _, t := range list {
			visit(t.children)
			if t.typ != "Track" || t.provider != "quorate" || seen[cib.BaseID(t.id)] ||
				!slices.ContainsFunc(t.opsXML, func(op *cib.Element) bool { return parseInterval(op) > 0 }) {
				continue
			}
			seen[cib.BaseID(t.id)] = true
			for _, n := range s.nodes {
				if name := s.parameters(t, n)["name"]; n.canRun() && n.attrs[name] == "ok" && n.awaitsMonitor(cib.BaseID(t.id)) {
					for _, r := range s.readersOf(name) {
						if r.is(rManaged) && !r.top().isClone() && r.runsOnlyOff(n) {
							bans = append(bans, softBan{resource: r.id, node: n.uname, id: staleID + name, waits: !t.is(rMaintenance)})
						}
					}
				}
			}
		}
	}
	visit(s.resources)
	return bans
}

// awaitsMonitor reports whether a resource has a history on the node, but no result of a
// recurring monitor since its last start or stop.
func (n *node) awaitsMonitor(id string) bool {
	known, changed, monitored := false, -1, -1
	for _, e := range n.lrm.First("lrm_resources").All("lrm_resource") {
		if cib.BaseID(e.ID()) != id {
			continue
		}
		known = true
		for _, x := range e.All("lrm_rsc_op") {
			if h := readOp(x); h.task == tStart || h.task == tStop {
				changed = max(changed, h.callID)
			} else if h.interval > 0 && h.status == stDone {
				monitored = max(monitored, h.callID)
			}
		}
	}
	return known && monitored <= changed
}

// readersOf returns the resources whose location rules test a node attribute.
func (s *scheduler) readersOf(attribute string) (out []*resource) {
	for _, l := range s.root.Path("configuration", "constraints").All("rsc_location") {
		if r := s.rscByID[l.Get("rsc")]; r != nil && !l.Walk(func(e *cib.Element) bool { return e.Get("attribute") != attribute }) {
			out = append(out, r)
		}
	}
	return out
}

// runsOnlyOff reports whether a resource is active, and no part of it on the node.
func (r *resource) runsOnlyOff(n *node) bool {
	var on []*node
	for _, part := range append([]*resource{r}, r.children...) {
		on = append(on, part.running...)
	}
	return len(on) > 0 && !slices.Contains(on, n)
}
