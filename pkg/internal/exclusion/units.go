package exclusion

import (
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pengine"
)

// unitName returns the name by which systemd may know a primitive, or "". That of a file system is its mount point.
func unitName(p pengine.Resource, here pengine.Node) string {
	switch {
	case p.Type() == "Filesystem" && p.Class() == "heartbeat":
		return filepath.Clean(p.Params(here)["2"])
	case p.Type() == "Filesystem":
		return filepath.Clean(p.Params(here)["directory"])
	case slices.Contains([]string{"systemd", "service", "lsb", "heartbeat"}, p.Class()):
		return p.Type()
	}
	return ""
}

// anchors returns the ids of a resource and of all that it must share its node with, added to some known ones.
func anchors(res *pengine.Result, x pengine.Resource, known []string) []string {
	for ; x.OK() && !slices.Contains(known, x.XMLID()); x = x.Parent() {
		if on, err := cib.ParseBool(x.Meta()["collocated"]); x.Kind() == pengine.Group && err == nil && !on {
			break
		}
		known = append(known, x.XMLID())
		for _, with := range x.With() {
			if confines(res, with) {
				known = anchors(res, with.Other, known)
			}
		}
	}
	return known
}

// together reports whether two primitives with units always run on the same node.
func (r *Rules) together(id, other string) bool {
	return slices.ContainsFunc(r.anchors[id], func(anchor string) bool { return slices.Contains(r.anchors[other], anchor) })
}

// UnitOwners is [lrm.Config.UnitOwners].
func (r *Rules) UnitOwners(id string) map[string]lrm.UnitOwner {
	owners := map[string]lrm.UnitOwner{}
	for other, name := range r.unitNames {
		if other != id {
			owners[name] = lrm.UnitOwner{Resource: other, Later: r.together(id, other) && r.Needs(other, id)}
		}
	}
	return owners
}

// Needs reports whether a primitive is another or requires it, directly or not.
func (r *Rules) Needs(id, other string) (needs bool) {
	r.withRequired([]string{id}, func(required string) { needs = needs || required == other })
	return needs
}
