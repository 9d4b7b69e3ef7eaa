package events

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/health"
)

// failed reports whether something has failed between two snapshots that [compare] has seen. Anything else is planned
// work. If that goes wrong and stays so, the health tells.
func failed(before, after *Snapshot) bool {
	next := fencing.Next(before.Fencing)
	if before.View.Quorum && slices.ContainsFunc(after.Fencing, func(e fencing.Event) bool { return e.Index >= next && e.Action != "on" && e.Delegate != fencing.Lease }) {
		return true
	}
	was, is := before.summary, after.summary
	if was == nil || is == nil || !before.View.Quorum {
		return false
	}
	if len(newFailures(was, is)) > 0 {
		return true
	}
	edited := cib.VersionOf(after.Root).Configuration() != cib.VersionOf(before.Root).Configuration()
	// A leader that fails leaves a time without one. If another node leads at once, that was a switchover.
	handedOver := func(attribute string) bool {
		return slices.ContainsFunc(plan.Follows(after.Root), func(f plan.Follow) bool { return f.Check == attribute }) &&
			slices.ContainsFunc(is.online, func(n nodeSummary) bool { return n.attrs[attribute] == "ok" })
	}
	for old, now := range pairs(was, is) {
		left := slices.Concat(without(old.Nodes, now.Nodes), without(old.Promoted, now.Promoted))
		if len(old.Unreleased) > len(now.Unreleased) || !edited && slices.ContainsFunc(left, func(node string) bool { return evicts(after.Root, was.node(node), is.node(node), handedOver) }) {
			return true
		}
	}
	return false
}

// evicts reports whether a check has changed its verdict on a node that a resource has left. One that passes
// again on another node only brings the resource back there.
func evicts(root *cib.Element, was, is *nodeSummary, handedOver func(attribute string) bool) bool {
	if was == nil || is == nil || is.state != health.Online || is.attrs["shutdown"] != "" {
		return false
	}
	for name, value := range is.attrs {
		if value != was.attrs[name] && value != "ok" && !strings.HasPrefix(name, "#") && !ofDatabase(root, name) && !onlyAvoids(name, was.attrs[name], value) && !handedOver(name) {
			return true
		}
	}
	return false
}

// onlyAvoids reports whether the change of an attribute keeps addresses from a node or lets them return, and takes none away.
func onlyAvoids(name, was, is string) bool {
	before := strings.Fields(was)
	return name == pengine.NoPathAttribute &&
		!slices.ContainsFunc(strings.Fields(is), func(word string) bool { return strings.Contains(word, ":") && !slices.Contains(before, word) })
}

// tookOver reports whether a resource, or its promoted role, has gone from a node that is lost, or one of absent, to another.
func tookOver(was, is *summary, absent ...string) bool {
	if was == nil || is == nil {
		return false
	}
	for old, now := range pairs(was, is) {
		owners, successors := old.Nodes, now.Nodes
		if len(old.Promoted) > 0 {
			owners, successors = old.Promoted, now.Promoted
		}
		if len(owners) == 1 && (is.node(owners[0]) == nil || slices.Contains(absent, owners[0])) && len(without(successors, absent)) > 0 {
			return true
		}
	}
	return false
}

// pairs yields each resource as it was and as it is.
func pairs(was, is *summary) func(yield func(old, now health.Resource) bool) {
	return func(yield func(old, now health.Resource) bool) {
		old := map[string]health.Resource{}
		for _, r := range was.resources {
			old[r.ID] = r
		}
		for _, r := range is.resources {
			if !yield(old[r.ID], r) {
				return
			}
		}
	}
}
