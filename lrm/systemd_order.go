package lrm

import (
	"context"
	"slices"
)

// stopsBefore returns the units whose stop jobs hold back that of a unit, directly or not.
func (b *bus) stopsBefore(ctx context.Context, unit string) ([]string, error) {
	units := []string{unit}
	for i := 0; i < len(units); i++ {
		later, err := b.related(ctx, units[i], "Before")
		if err != nil {
			return nil, err
		}
		for _, other := range later {
			if slices.Contains(units, other) {
				continue
			}
			if kind, err := b.jobType(ctx, other); err != nil {
				return nil, err
			} else if kind == "stop" || kind == "restart" {
				units = append(units, other)
			}
		}
	}
	return units[1:], nil
}

// unblockStops begins the stop jobs among a resource's units that wait only for foreign ones, whose
// slow stop would otherwise get the node fenced. Until it is late, a mount waits all the same,
// because they may be its users.
func (b *bus) unblockStops(ctx context.Context, units []string, late bool) {
	for _, unit := range units {
		// After an error, the next call tries again.
		if kind, _ := b.jobType(ctx, unit); kind != "stop" || isMountUnit(unit) && !late {
			continue
		}
		if s, _ := b.state(ctx, unit); s.active == "deactivating" {
			continue
		}
		first, _ := b.stopsBefore(ctx, unit)
		if len(first) > 0 && !slices.ContainsFunc(first, func(other string) bool { return slices.Contains(units, other) }) {
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "ignore-dependencies")
		}
	}
}
