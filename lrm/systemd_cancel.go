package lrm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/godbus/dbus/v5"
)

// scriptRepeats is how often the cancelled stop of an init script is repeated. Its exit code does not tell that from a lasting failure.
const scriptRepeats = 5

// unitJob is the property Job of a unit. Its ID is 0 if there is none.
type unitJob struct {
	ID   uint32
	Path dbus.ObjectPath
}

func (b *bus) jobOf(ctx context.Context, unit string) (job unitJob, err error) {
	all, err := b.properties(ctx, unit, systemdUnit, "Job")
	if v, known := all["Job"]; known {
		err = v.Store(&job)
	}
	return job, err
}

func (b *bus) hasJob(ctx context.Context, unit string) bool {
	job, _ := b.jobOf(ctx, unit)
	return job.ID != 0
}

// willStart reports whether a unit has a job that starts it.
func (b *bus) willStart(ctx context.Context, unit string) (bool, error) {
	kind, err := b.jobType(ctx, unit)
	return slices.Contains([]string{"start", "restart", "reload-or-start"}, kind), err
}

// mayBeStopping reports whether systemd is stopping a unit, is about to, or does not say.
func (b *bus) mayBeStopping(ctx context.Context, unit string) bool {
	kind, jobErr := b.jobType(ctx, unit)
	s, err := b.state(ctx, unit)
	return jobErr != nil || err != nil || kind == "stop" || s.active == "deactivating"
}

// jobType returns the type of a unit's job, or "".
func (b *bus) jobType(ctx context.Context, unit string) (string, error) {
	for {
		job, err := b.jobOf(ctx, unit)
		if job.ID == 0 || err != nil {
			return "", err
		}
		var kind string
		err = b.conn.Object(systemdName, job.Path).CallWithContext(ctx, "org.freedesktop.DBus.Properties.Get", 0, systemdName+".Job", "JobType").Store(&kind)
		if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == "org.freedesktop.DBus.Error.UnknownObject" {
			continue // it has ended, or another has replaced it
		} else if err != nil {
			return "", fmt.Errorf("%w: job of unit %s: %w", ErrSystemd, unit, err)
		}
		return kind, nil
	}
}

// cancelStarts replaces the start jobs of some units by stops. A start that it misses keeps the unit from counting as stopped.
func (b *bus) cancelStarts(ctx context.Context, op *Op, units []string) {
	for _, unit := range units {
		if starts, _ := b.willStart(ctx, unit); starts {
			b.stopIfSafe(ctx, op, unit)
		}
	}
}

// stopIfSafe queues the stop of a unit unless systemd would skip its stop command now.
func (b *bus) stopIfSafe(ctx context.Context, op *Op, unit string) {
	if skips, err := b.wouldSkipStop(ctx, op, unit); !skips && err == nil {
		b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "replace")
	}
}

// keepStopping cancels the starts of a unit and its parts, unblocks their stops and at last ends their handlers, until the returned function is called.
// The start of any unit that wants one of them, such as a backup, replaces its stop.
func (l *LRM) keepStopping(ctx context.Context, op Op) (end func()) {
	if op.Name != "stop" || l.unitOf(&op) == "" {
		return func() {}
	}
	done, half := make(chan struct{}), time.Now().Add(time.Until(mostOf(ctx))/2)
	overdue := killTime(ctx)
	late := overdue.Add(-time.Until(overdue) / 6)
	start, patience, asked := time.Now(), sparedUntil(ctx), map[string]bool{}
	ctx, cancel := withProofTime(ctx)
	go func() {
		defer close(done)
		for pause := 3 * settlePause; ; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(pause):
			}
			began := time.Now()
			_ = l.withSystemd(ctx, func(b *bus) error { // the stop itself reports a bus that fails
				units, err := b.withParts(ctx, l.unitOf(&op))
				b.cancelStarts(ctx, &op, units)
				b.unblockStops(ctx, units, time.Now().After(half))
				if began.After(patience) || l.forcedWithin(op.Resource, 2*began.Sub(start)) {
					b.endSurvivors(ctx, units, asked, began.After(overdue.Add(-pause)))
				}
				if time.Now().After(late) {
					l.endHandlers(ctx, b, &op, units, time.Now().After(overdue))
				}
				return err
			})
			pause = min(max(3*settlePause, 3*time.Since(began)), time.Second) // with many parts it would slow the stop down
		}
	}()
	return func() { cancel(); <-done }
}

// awaitParts waits until a stopped unit's parts have stopped too. When systemd does no more about those
// that are left, as about an unneeded unit that waits for its restart, it stops them, and at last kills the users of mounts.
func (l *LRM) awaitParts(ctx context.Context, b *bus, op *Op, unit string) error {
	mounted := len(op.Devices) > 0 // the failure of a mount that never came up stays visible
	for {
		units, err := b.withParts(ctx, unit) // asked anew, because another unit may have come to need a mount
		if err != nil {
			return err
		}
		var left []string
		for _, part := range units {
			if text, err := b.unstopped(ctx, part); err != nil {
				return err
			} else if text != "" {
				left = append(left, part)
			}
		}
		if len(left) == 0 {
			for _, part := range units {
				if mounted && isMountUnit(part) { // its failed unmount would pass for an obstacle to the next start
					b.manager.CallWithContext(ctx, systemdManager+".ResetFailedUnit", 0, part)
				}
			}
			return nil
		}
		switch others := slices.DeleteFunc(slices.Clone(left), isMountUnit); {
		case slices.ContainsFunc(left, func(part string) bool { return b.mayBeStopping(ctx, part) }):
		case len(others) > 0:
			l.stopTriggers(ctx, b, op, others[0])
			b.stopIfSafe(ctx, op, others[0])
		default:
			mounted = true
			attempt(ctx, func() error { l.unmountUnit(ctx, b, &Op{Resource: op.Resource}, left[0]); return nil })
		}
		time.Sleep(settlePause) // the next call fails when the time is over
	}
}

// stopWasCancelled reports whether the stop of an init script has failed and has left its unit active or with a job.
func (l *LRM) stopWasCancelled(ctx context.Context, r *Result) (cancelled bool) {
	if r.Op.Name != "stop" || r.Op.Unit == "" || r.Status != Done || r.RC == OK {
		return false
	}
	_ = l.withSystemd(ctx, func(b *bus) error { // if that is unknown, the failure stands
		s, err := b.state(ctx, r.Op.Unit)
		cancelled = err == nil && (!s.stopped() || b.hasJob(ctx, r.Op.Unit))
		return err
	})
	return cancelled
}
