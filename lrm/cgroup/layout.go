package cgroup

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// The operations of scripts run in resources-ID/RESOURCE/OPERATION-CALL below the daemon's group.
// The ID tells apart daemons that share a group.
const resourcesPrefix = "resources-"

// Resources returns the group below g that holds those of one daemon's resources.
func (g Group) Resources(id string) Group { return g.Child(resourcesPrefix + id) }

// OperationName is the name of the group in which one call of an operation runs.
func OperationName(operation string, call int) string { return operation + "-" + strconv.Itoa(call) }

// Operation returns the operation for which a group was made, or "" if it is no such group.
func (g Group) Operation() string {
	resources := filepath.Base(filepath.Dir(filepath.Dir(string(g))))
	if end := strings.LastIndexByte(g.Name(), '-'); end > 0 && isResources(resources) {
		return g.Name()[:end]
	}
	return ""
}

// InResource reports whether a group is below that of a resource.
func (g Group) InResource() bool {
	return slices.ContainsFunc(strings.Split(string(g), "/"), isResources)
}

// isResources tells such a name from that of a unit, which has a suffix.
func isResources(name string) bool {
	return strings.HasPrefix(name, resourcesPrefix) && !strings.Contains(name, ".")
}
