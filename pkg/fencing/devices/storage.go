package devices

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/pkg/fencing"
)

// Nodelists returns the different values of pcmk_nodelist among the fence_scsi devices.
func (c *Config) Nodelists() (lists []string) {
	for _, d := range c.Devices {
		if list := d.Params[fencing.SCSIParameter]; d.Agent == fencing.SCSIAgent && !slices.Contains(lists, list) {
			lists = append(lists, list)
		}
	}
	return lists
}

// checkReservations finds what keeps devices from fencing by SCSI reservations.
func (c *Config) checkReservations(wrong func(string, ...any)) {
	for _, d := range c.Devices {
		if fencing.Reserves(d.Agent) && !d.Unfences {
			wrong("the fence device %s lacks the meta attribute provides=unfencing, so no node registers its key: quorate resource set %[1]s --meta provides=unfencing", d.ID)
		}
		if d.Agent != fencing.SCSIAgent || d.Params["key"] != "" {
			continue
		}
		if err := fencing.CheckSCSI(slices.Sorted(maps.Keys(c.nodes)), d.Params); err != nil {
			wrong("the fence device %s cannot tell the nodes apart: %v", d.ID, err)
		}
	}
	if len(c.Nodelists()) > 1 {
		wrong("the %s devices differ in %s, but the agent keeps only one key for each node: give all the same", fencing.SCSIAgent, fencing.SCSIParameter)
	}
}

// StorageOnly reports whether a node may count as fenced when it is only cut off from its storage.
func StorageOnly(steps [][]fencing.Order) bool {
	return slices.ContainsFunc(steps, func(step []fencing.Order) bool {
		return !slices.ContainsFunc(step, func(o fencing.Order) bool { return !o.Unfences })
	})
}
