package unit

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// RecordWrapperStops has force on a file system spare the running stop commands of wrappers,
// because nothing else can prove their release.
func (d *Driver) RecordWrapperStops(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 4*lrmcore.ProofPause)
	defer cancel()
	for _, op := range d.Journal.ActiveOps() {
		for _, unit := range op.Wrappers {
			_ = d.withSystemd(ctx, func(b *bus) error { // force must go on
				all, err := b.properties(ctx, unit, systemdName+".Service", "ControlPID")
				control, _ := all["ControlPID"].Value().(uint32)
				command, ended := procfs.ReadStat(int(control))
				link := d.Scripts.StopRecord("/" + unit) // no resource has that name
				if known, _ := os.Readlink(link); ended != nil || known == command.Identity() {
					return err
				}
				s, err := b.state(ctx, unit)
				if s.sub == "stop" {
					_ = os.Remove(link)
					_ = os.Symlink(command.Identity(), link)
				}
				return err
			})
		}
	}
}

// Observe reports whether the units of a resource are stopped, and they and their containers are empty.
func (d *Driver) Observe(ctx context.Context, op *lrmcore.Op) (seen lrmcore.Observation, how string) {
	seen = lrmcore.UnitEmpty
	err := d.withSystemd(ctx, func(b *bus) error {
		units, err := d.unitsOf(ctx, b, op)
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
				seen = lrmcore.Unobserved
			} else if len(found) > 0 {
				how = fmt.Sprintf("unit %s has left processes: %s", unit, proc.Describe(found, op.Hide))
				return nil
			}
		}
		how, err = b.unstoppedWrapper(ctx, op)
		return err
	})
	if how == "" {
		how = d.containersLeft(ctx, op, op.Containers)
	}
	if how != "" {
		return lrmcore.Present, how
	} else if err != nil {
		return lrmcore.Unobserved, ""
	}
	return seen, ""
}

// forcibleUnits is how many units force can be counted on to end and examine in its second.
const forcibleUnits = 20

// CanForce reports whether there is anything in a unit for force to kill, and time to do so. Other units
// than services are settings of the kernel. Only Docker's daemon knows its containers, and it may be slow.
func (d *Driver) CanForce(ctx context.Context, op *lrmcore.Op) bool {
	found := !isService(d.Of(op))
	err := d.withSystemd(ctx, func(b *bus) error {
		units, err := d.unitsOf(ctx, b, op)
		for i := 0; err == nil && !found && i < len(units); i++ {
			var processes []procfs.Stat
			processes, err = b.processes(ctx, units[i])
			found = len(processes) > 0
		}
		found = found && len(units) <= forcibleUnits
		return err
	})
	return found && err == nil && !op.KeepsProcesses() && !slices.Contains(op.Wrappers, op.Unit) &&
		!slices.ContainsFunc(op.Containers, func(c lrmcore.Container) bool { return c.Engine == docker })
}

// Force tells systemd to stop a resource's units, and kills their processes except a running ExecStop=.
// That may be all that can end a container, or undo what a oneshot service did.
func (d *Driver) Force(ctx context.Context, op *lrmcore.Op) {
	ctx, cancel := context.WithTimeout(ctx, proc.KillWait)
	defer cancel()
	_ = d.SetPermit(op, false) // only granting can fail
	err := d.withSystemd(ctx, func(b *bus) error {
		units, err := d.unitsOf(ctx, b, op)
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
			if IsMount(unit) {
				d.unmountUnit(ctx, b, op, unit)
			} else if !op.KeepsProcesses() {
				if err := d.killProcessesOfUnit(ctx, b, op, unit); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		d.Logger.Warn(fmt.Sprintf("killing the unit %s: %v", d.Of(op), err))
	}
	killContainers(op.Containers) // after their conmon, which would apply a restart policy
}

func (d *Driver) killProcessesOfUnit(ctx context.Context, b *bus, op *lrmcore.Op, unit string) error {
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
		stop := proc.Family(0, func(p *procfs.Stat) bool { return p.PID == int(control) })
		found = slices.DeleteFunc(found, func(p procfs.Stat) bool { return slices.ContainsFunc(stop, p.Same) })
	}
	proc.KillFound(d.Logger, op.Resource, found)
	return nil
}
