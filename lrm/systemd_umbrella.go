package lrm

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
)

// An umbrella is a target or a RemainAfterExit= service whose work is done by its parts: the units that it both
// starts and stops. Its own state says little. Debian's postgresql stays active when its instance has
// crashed, and inactive when pg_ctlcluster starts that.

// judgeByParts corrects the result of a start or monitor of an umbrella.
func (l *LRM) judgeByParts(ctx context.Context, r *Result) {
	op := &r.Op
	missed := op.Name == "monitor" && r.RC == NotRunning
	// A failed probe would count as a second copy, and the service of a wrapper is outside its parts.
	believed := (op.Name == "start" || op.Name == "monitor" && !probe(op)) && r.RC == OK && len(op.Wrappers) == 0
	if op.Shared || r.Status != Done || !missed && !believed {
		return
	}
	unit := cmp.Or(l.unitOf(op), l.scriptUnit(op))
	if unit == "" {
		return
	}
	l.duringMonitor(ctx, op, func(ctx context.Context, b *bus) error {
		parts, err := l.umbrellaParts(ctx, b, op, unit)
		var live, failed string
		complete := true
		for _, part := range parts {
			if kind := path.Ext(part); kind != ".service" && kind != ".socket" {
				continue
			}
			s, stateErr := b.state(ctx, part)
			switch complete = complete && s.running(); {
			case stateErr != nil:
				err = stateErr
			case !s.stopped():
				live = part
			case s.active == "failed":
				failed = part
			}
		}
		switch {
		case missed && live != "":
			r.RC, r.ExitReason, op.Unit = OK, fmt.Sprintf("unit %s is inactive, but its part %s runs", unit, live), unit
			if !complete && !probe(op) {
				r.RC = ErrGeneric
			}
		case believed && live == "" && failed != "" && err == nil: // one failure among running parts is not worth their restart
			r.RC, r.ExitReason, op.Unit = ErrGeneric, fmt.Sprintf("unit %s is active, but its part %s has failed and no other runs", unit, failed), unit
		}
		return err
	})
}

// umbrellaParts returns the parts of a resource's unit, if it is an umbrella. Other units that stop with it may be mere helpers.
func (l *LRM) umbrellaParts(ctx context.Context, b *bus, op *Op, unit string) ([]string, error) {
	if path.Ext(unit) == ".service" {
		all, err := b.properties(ctx, unit, systemdName+".Service", "RemainAfterExit")
		if remains, _ := all["RemainAfterExit"].Value().(bool); !remains {
			return nil, err
		}
	} else if path.Ext(unit) != ".target" {
		return nil, nil
	}
	b.manager.CallWithContext(ctx, systemdManager+".RefUnit", 0, unit) // as in parts
	units := []string{unit}
	for i := 0; i < len(units); i++ {
		stopped, err := b.related(ctx, units[i], "ConsistsOf", "PropagatesStopTo")
		started, startErr := b.related(ctx, units[i], "Wants", "Requires", "BindsTo", "Upholds")
		if err := cmp.Or(err, startErr); err != nil {
			return units[1:], err
		}
		for _, part := range stopped {
			if slices.Contains(started, part) && !slices.Contains(units, part) && !l.servesAnother(ctx, b, op, part, units) {
				units = append(units, part)
			}
		}
	}
	return units[1:], nil
}

// servesAnother reports whether a part of some units is or may be another resource, or in use beyond them.
func (l *LRM) servesAnother(ctx context.Context, b *bus, op *Op, part string, wholes []string) bool {
	if l.cfg.UnitOwners != nil {
		if owner, err := b.ownerOf(ctx, part, wholes[0], l.cfg.UnitOwners(op.Resource)); err != nil || owner.Resource != "" {
			return true
		}
	}
	user, err := b.firstActive(ctx, part, wholes, "PartOf")
	others, _ := b.related(ctx, part, "WantedBy", "TriggeredBy") // an error would have come above too
	return err != nil || user != "" || slices.ContainsFunc(append(others, part), func(u string) bool { return !slices.Contains(wholes, u) && l.runsAsResource(u) }) ||
		l.neededBeyond(ctx, b, part, wholes)
}
