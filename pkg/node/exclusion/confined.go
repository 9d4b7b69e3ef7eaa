package exclusion

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// confined reports whether a top-level resource runs on one node at a time. Constraints can make
// that true of a clone, which then moves like any other service and needs the same protection.
// path holds the clones that are being judged, because colocations may form a loop.
func confined(res *pengine.Result, top pengine.Resource, path ...string) bool {
	if top.Kind() != pengine.Clone || len(top.Children()) <= 1 || len(res.Nodes()) > 1 && openNodes(res, top) == 1 {
		return true
	}
	if slices.Contains(path, top.XMLID()) {
		return false
	}
	return slices.ContainsFunc(top.With(), func(with pengine.Attachment) bool { return confines(res, with, append(path, top.XMLID())...) })
}

// confines reports whether a colocation leaves its dependent only one node.
func confines(res *pengine.Result, with pengine.Attachment, path ...string) bool {
	other := with.Other.Outermost()
	return with.Score >= pengine.Infinity && with.NodeAttr == "" && with.OwnRole != "Promoted" &&
		(with.Role == "Promoted" && other.PromotedMax() == 1 || confined(res, other, path...))
}

// Confined returns the primitives of the clones that run on one node at a time.
func Confined(res *pengine.Result) map[string]bool {
	ids := map[string]bool{}
	for _, top := range res.Top() {
		if top.Kind() == pengine.Clone && confined(res, top) {
			for _, p := range primitives(top) {
				ids[p.XMLID()] = true
			}
		}
	}
	return ids
}

// openNodes counts the nodes on which location constraints let a resource run.
func openNodes(res *pengine.Result, top pengine.Resource) (count int) {
	on, unset := cib.ParseBool(res.Option("symmetric-cluster"))
	symmetric := on || unset != nil
	invited, banned := map[string]bool{}, map[string]bool{}
	for _, l := range top.Locations() {
		if l.Role != "Promoted" {
			invited[l.Node.Name()] = invited[l.Node.Name()] || l.Score >= 0
			banned[l.Node.Name()] = banned[l.Node.Name()] || l.Score <= -pengine.Infinity
		}
	}
	for _, n := range res.Nodes() {
		if (symmetric || invited[n.Name()]) && !banned[n.Name()] {
			count++
		}
	}
	return count
}

// MakesSingle reports whether a change leaves one instance of a primitive that had several.
// A lost node has published no deadline for it if the clone was shared, so nothing would wait for its stop.
func MakesSingle(before, after *cib.Element, now time.Time) bool {
	if a, b := before.First("configuration"), after.First("configuration"); a.First("resources") == b.First("resources") && a.First("rsc_defaults") == b.First("rsc_defaults") {
		return false
	}
	was, is := instances(before, now), instances(after, now)
	for id, n := range was {
		if n > 1 && is[id] == 1 {
			return true
		}
	}
	return false
}

// instances counts those of each primitive.
func instances(root *cib.Element, now time.Time) (count map[string]int) {
	res, err := pengine.Schedule(root.WithChildren(root.First("configuration"), cib.New("status")), now, pengine.Options{StatusOnly: true, LocalOnly: true})
	if err != nil { // nothing starts by such a configuration
		return nil
	}
	count = map[string]int{}
	for _, top := range res.Top() {
		for _, p := range primitives(top) {
			if count[p.XMLID()] = 1; top.Kind() == pengine.Clone {
				count[p.XMLID()] = len(top.Children())
			}
		}
	}
	return count
}
