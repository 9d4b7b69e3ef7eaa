package lrmcore

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/cgroup"
)

// LocateAs takes over what an earlier operation has found out about where the resource is.
func (h *Holding) LocateAs(earlier *Op) {
	h.Unit, h.Containers, h.Wrappers, h.WrapperFailed = earlier.Unit, earlier.Containers, earlier.Wrappers, earlier.WrapperFailed
	h.Device, h.Devices, h.Mount = earlier.Device, earlier.Devices, earlier.Mount
}

// Container leads to containers of a resource. They run outside its cgroups, and outlive the client or conmon in them.
type Container struct {
	// Cgroup is that of a container whose conmon was seen.
	Cgroup cgroup.Group `json:",omitempty"`
	// Otherwise Filter selects them in the list of an Engine.
	Engine string `json:",omitempty"`
	Filter string `json:",omitempty"`
}

// Added returns a list with more entries, each once. Copies of the list do not change.
func Added[T comparable](list []T, more ...T) []T {
	for _, entry := range more {
		if !slices.Contains(list, entry) {
			list = append(slices.Clip(list), entry)
		}
	}
	return list
}

// AddDevices reports whether that has changed anything.
func (h *Holding) AddDevices(devices map[string]string) bool {
	all := map[string]string{} // copies of the operation share the former
	maps.Copy(all, h.Devices)
	maps.Copy(all, devices)
	if maps.Equal(all, h.Devices) {
		return false
	}
	h.Devices = all
	return true
}

// addOutside takes over the wrappers and containers that another operation has found, and reports whether any is new.
func (h *Holding) addOutside(found *Op) bool {
	before := len(h.Wrappers) + len(h.Containers)
	h.Wrappers, h.Containers = Added(h.Wrappers, found.Wrappers...), Added(h.Containers, found.Containers...)
	return len(h.Wrappers)+len(h.Containers) > before
}

// Holding is what this node has learnt of a resource since it became active here. Only the executor
// writes it. Its fields are keys of the journal, which daemons and guards of other releases read.
type Holding struct {
	// NeverRan tells that the resource was neither started successfully nor found running on this node.
	// In the result of a start it tells that the agent was not called.
	NeverRan bool `json:",omitempty"`
	// StartRC is the return code of the start that failed, 0 if none was tried, -1 if it was killed.
	StartRC int `json:",omitempty"`
	// StopKilled tells that a stop was killed, so the success of the next one proves nothing.
	StopKilled bool `json:",omitempty"`
	// StopLost tells that nobody saw how a start or stop of an earlier daemon ended.
	StopLost bool `json:",omitempty"`
	// StopFailed tells that a stop has failed or was killed since the start.
	StopFailed bool `json:",omitempty"`
	// RoleLost tells that a promotion or demotion was killed, or a demotion has failed. It may
	// still take effect, so a probe cannot tell the role.
	RoleLost bool `json:",omitempty"`
	// Incoming tells that a migration may still bring the resource here.
	Incoming bool `json:",omitempty"`
	// Migrated tells that it has migrated away, and only the stop that ends the migration is missing.
	Migrated bool `json:",omitempty"`
	// Unreachable tells that the service is out of reach, so force cannot release it.
	Unreachable bool `json:",omitempty"`

	// Unit is the unit of systemd behind an init script or an alias.
	Unit string `json:",omitempty"`
	// Containers are those that the units of the resource have started.
	Containers []Container `json:",omitempty"`
	// Wrappers are the units of the resource whose service runs outside their cgroups.
	Wrappers []string `json:",omitempty"`
	// WrapperFailed tells that the ExecStop= of one of them has failed, which systemd may have forgotten since.
	WrapperFailed bool `json:",omitempty"`
	// PullsIn are the other resources that a unit wants or requires.
	PullsIn []string `json:"-"`

	// Device is where the device of a file system was when it was mounted. A link to it may vanish or change.
	Device string `json:",omitempty"`
	// Devices are those of the mounts that stop with a unit, each with its mount point.
	Devices map[string]string `json:",omitempty"`
	// Mount is the mount of a file system, whose path may come to lead elsewhere.
	Mount agents.Mount `json:",omitempty"`
}
