package exclusion

import (
	"path/filepath"
	"slices"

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

// UnitOwners is [lrm.Config.UnitOwners].
func (r *Rules) UnitOwners(id string) map[string]lrm.UnitOwner {
	owners := map[string]lrm.UnitOwner{}
	for other, name := range r.unitNames {
		if other != id {
			owners[name] = lrm.UnitOwner{Resource: other, Later: r.Needs(other, id)}
		}
	}
	return owners
}

// Needs reports whether a primitive is another or requires it, directly or not.
func (r *Rules) Needs(id, other string) (needs bool) {
	r.withRequired([]string{id}, func(required string) { needs = needs || required == other })
	return needs
}
