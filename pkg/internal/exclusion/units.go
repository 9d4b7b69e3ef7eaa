package exclusion

import (
	"path/filepath"
	"slices"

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

// UnitOwners is [lrm.Config.UnitOwners]. A primitive that is ordered after the given one is left
// out, because it has stopped before that starts.
func (r *Rules) UnitOwners(id string) map[string]string {
	owners := map[string]string{}
	for other, name := range r.unitNames {
		if !r.Needs(other, id) {
			owners[name] = other
		}
	}
	return owners
}

// Needs reports whether a primitive is another or requires it, directly or not.
func (r *Rules) Needs(id, other string) (needs bool) {
	r.withRequired([]string{id}, func(required string) { needs = needs || required == other })
	return needs
}
