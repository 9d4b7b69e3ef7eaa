package lrm

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/lrm/core"
)

// observeUnit reports whether the units of a resource are stopped, and they and their containers are empty.
func (l *LRM) observeUnit(ctx context.Context, op *Op) (seen Observation, how string) {
	seen = UnitEmpty
	err := l.withSystemd(ctx, func(b *bus) error {
		units, err := l.unitsOf(ctx, b, op)
		if err != nil {
			return err
		}
		for _, unit := range units {
			s, err := b.status(ctx, unit)
			if err != nil {
				return err
			} else if !s.idle() {
				how = fmt.Sprintf("unit %s is %s (%s) or has a job", unit, s.active, s.sub)
				return nil
			}
			if found, err := b.processes(ctx, unit); err != nil {
				return err
			} else if len(found) > 0 && op.KeepsProcesses() {
				seen = Unobserved
			} else if len(found) > 0 {
				how = fmt.Sprintf("unit %s has left processes: %s", unit, describe(found, op.Hide))
				return nil
			}
		}
		how, err = b.unstoppedWrapper(ctx, op)
		return err
	})
	if how == "" {
		how = l.containersLeft(ctx, op, op.Containers)
	}
	if how != "" {
		return Present, how
	} else if err != nil {
		return Unobserved, ""
	}
	return seen, ""
}

// forcibleUnits is how many units force can be counted on to end and examine in its second.
const forcibleUnits = 20

// canForceUnit reports whether there is anything in a unit for force to kill, and time to do so. Other units
// than services are settings of the kernel. Only Docker's daemon knows its containers, and it may be slow.
func (l *LRM) canForceUnit(ctx context.Context, op *Op) bool {
	found := !isService(l.unitOf(op))
	err := l.withSystemd(ctx, func(b *bus) error {
		units, err := l.unitsOf(ctx, b, op)
		for i := 0; err == nil && !found && i < len(units); i++ {
			var processes []procStat
			processes, err = b.processes(ctx, units[i])
			found = len(processes) > 0
		}
		found = found && len(units) <= forcibleUnits
		return err
	})
	return found && err == nil && !op.KeepsProcesses() && !slices.Contains(op.Wrappers, op.Unit) &&
		!slices.ContainsFunc(op.Containers, func(c core.Container) bool { return c.Engine == docker })
}

// killUnit tells systemd to stop a resource's units, and kills their processes except a running ExecStop=.
// That may be all that can end a container, or undo what a oneshot service did.
func (l *LRM) killUnit(ctx context.Context, op *Op) {
	ctx, cancel := context.WithTimeout(ctx, killWait)
	defer cancel()
	_ = l.setPermit(op, false) // only granting can fail
	err := l.withSystemd(ctx, func(b *bus) error {
		units, err := l.unitsOf(ctx, b, op)
		if err != nil {
			return err
		}
		if unloaded, err := b.unloadedWrapper(ctx, op); unloaded != "" || err != nil {
			return err
		}
		for _, unit := range units {
			b.killReload(ctx, unit)
			_ = b.call(ctx, "StopUnit", unit, "replace")             // the observation that follows shows a failure
			_ = b.call(ctx, "StopUnit", unit, "ignore-dependencies") // no slow stop of another unit may hold it back
			if isMountUnit(unit) {
				l.unmountUnit(ctx, b, op, unit)
			} else if !op.KeepsProcesses() {
				if err := l.killProcessesOfUnit(ctx, b, op, unit); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("killing the unit %s: %v", l.unitOf(op), err))
	}
	killContainers(op.Containers) // after their conmon, which would apply a restart policy
}

func (l *LRM) killProcessesOfUnit(ctx context.Context, b *bus, op *Op, unit string) error {
	found, err := b.processes(ctx, unit)
	if len(found) == 0 {
		return err
	}
	noteClients(op, unit, found)
	// Asked after the list, so that a stop command in the list is known.
	service, err := b.service(ctx, unit, "ControlPID")
	if err != nil {
		return err
	}
	control, _ := service["ControlPID"].Value().(uint32)
	if s, err := b.state(ctx, unit); err == nil && (s.sub == "stop" || s.sub == "stop-post") {
		stop := family(0, func(p *procStat) bool { return p.pid == int(control) })
		found = slices.DeleteFunc(found, func(p procStat) bool { return slices.ContainsFunc(stop, p.same) })
	}
	l.killFound(op.Resource, found)
	return nil
}
