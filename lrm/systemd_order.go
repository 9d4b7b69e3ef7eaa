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
// slow stop would otherwise get the node fenced. Until it is late, a mount waits for its
// users all the same, and any unit for those of other resources.
func (l *LRM) unblockStops(ctx context.Context, b *bus, units []string, late bool) {
	for _, unit := range units {
		// After an error, the next call tries again.
		if kind, _ := b.jobType(ctx, unit); kind != "stop" || isMountUnit(unit) && !late {
			continue
		}
		if s, _ := b.state(ctx, unit); s.active == "deactivating" {
			continue
		}
		first, _ := b.stopsBefore(ctx, unit)
		if len(first) > 0 && !overlap(first, units) && (late || !l.mayRunAny(ctx, b, first)) {
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "ignore-dependencies")
		}
	}
}

// mayRunAny reports whether one of some units may belong to a resource of this node.
func (l *LRM) mayRunAny(ctx context.Context, b *bus, units []string) bool {
	return slices.ContainsFunc(l.journal.activeOps(), func(op *Op) bool {
		if l.unitOf(op) == "" {
			return false
		}
		parts, err := b.withParts(ctx, l.unitOf(op))
		return err != nil || overlap(parts, units)
	})
}

func overlap(some, others []string) bool {
	return slices.ContainsFunc(some, func(unit string) bool { return slices.Contains(others, unit) })
}
