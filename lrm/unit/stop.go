package unit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// foreignPatience is how long a stop waits for that of a unit which is only ordered after it.
const foreignPatience = 300 * time.Millisecond

// unitStop is the stop of a resource's units.
type unitStop struct {
	*Driver
	b  *bus
	op *lrmcore.Op
	// units are all that stop, and asked those whose stop this has queued.
	units, asked []string
	// terminated are the processes that have had SIGTERM, and emptied their units.
	terminated    []procfs.Stat
	emptied       []string
	began, killAt time.Time
	killed        bool
	// left says what the last look has found.
	left string
}

// stopUnit succeeds when the resource's units are stopped, have no job, and have left no process and no container.
func (d *Driver) stopUnit(ctx context.Context, r lrmcore.Result) lrmcore.Result {
	s := &unitStop{Driver: d, op: &r.Op, began: time.Now(), killAt: proc.KillTime(ctx)}
	proof, cancel := proc.WithProofTime(ctx)
	defer cancel()
	obstacle := ""
	err := d.withSystemd(proof, func(b *bus) (err error) {
		s.b = b
		obstacle, err = s.run(ctx, proof)
		return err
	})
	switch {
	case err != nil && ctx.Err() != nil:
		return proc.Interrupted(r, context.Cause(ctx), "", s.left, "")
	case err != nil:
		return lrmcore.Fail(r, lrmcore.ErrGeneric, err.Error())
	case obstacle != "":
		r.RC, r.Seen, r.ExitReason = lrmcore.ErrGeneric, lrmcore.Present, obstacle
	}
	r.Status = lrmcore.Done
	return r
}

// run returns what keeps the resource from counting as stopped, or "".
func (s *unitStop) run(ctx, proof context.Context) (obstacle string, err error) {
	if err := s.nameUnit(ctx, s.b, s.op); errors.Is(err, proc.ErrNotFound) || isBusError(err, invalidArgs) {
		return "", nil // there can be no such unit
	} else if err != nil {
		return "", err
	}
	if s.units, err = s.unitsOf(ctx, s.b, s.op); err != nil {
		return "", err
	}
	if obstacle, err = s.b.awaitStoppable(ctx, s.op, s.units); obstacle != "" || err != nil {
		return obstacle, err
	}
	if err := s.b.noteUnits(ctx, s.op, s.units, false); err != nil {
		return "", err
	}
	// Disks come last, because unmounting one kills its users.
	if err := s.await(ctx, proof, slices.DeleteFunc(slices.Clone(s.units), IsMount)); err != nil {
		return "", err
	}
	// systemd has waited for the container's client already, or there is no time to.
	service, _ := s.b.service(proof, s.units[0], "Result")
	if s.left = s.EndContainers(ctx, s.op, s.op.Containers, service.text("Result") == "timeout"); s.left != "" {
		return s.left, nil
	}
	if err := s.await(ctx, proof, slices.DeleteFunc(slices.Clone(s.units), func(unit string) bool { return !IsMount(unit) })); err != nil {
		return "", err
	}
	return s.b.unstoppedWrapper(proof, s.op)
}

// await pushes some units on until nothing is left of them. Only the wait for killed processes may outlast ctx.
func (s *unitStop) await(ctx, proof context.Context, units []string) error {
	for {
		left := ""
		for _, unit := range units {
			text, err := s.push(proof, unit)
			if err != nil {
				return err
			} else if text != "" {
				left = text
			}
		}
		if s.left = left; left == "" {
			return nil
		}
		if ctx.Err() != nil && !s.killed {
			return ctx.Err()
		}
		if err := proc.Pause(proof, min(max(time.Since(s.began)/10, lrmcore.ProofPause/2), proc.SettlePause)); err != nil {
			return err
		}
	}
}

// push does the next thing that brings a unit to its end, and says what was left of it.
func (s *unitStop) push(ctx context.Context, unit string) (left string, err error) {
	state, err := s.b.status(ctx, unit)
	if err != nil {
		return "", err
	}
	asked := slices.Contains(s.asked, unit)
	switch left = fmt.Sprintf("unit %s is %s (%s)", unit, state.active, state.sub); {
	case state.idle() && IsMount(unit):
		if state.active == "failed" && (asked || len(s.op.Devices) > 0) { // a busy unmount would pass for an obstacle to the next start
			_ = s.b.call(ctx, "ResetFailedUnit", unit)
		}
		return "", nil
	case state.idle():
		return s.endProcesses(ctx, unit)
	case state.job != "stop": // the start of another unit may have replaced it
		if asked && IsMount(unit) {
			proc.Attempt(ctx, func() error { s.unmountUnit(ctx, s.b, &lrmcore.Op{Resource: s.op.Resource}, unit); return nil })
		}
		mode := "replace"
		if asked {
			mode = "replace-irreversibly" // a busy socket would cancel the stop again and again
		}
		s.asked = lrmcore.Added(s.asked, unit)
		if err := s.b.call(ctx, "StopUnit", unit, mode); err != nil {
			left += ": " + err.Error()
		}
	case state.active != "deactivating" && time.Since(s.began) > foreignPatience:
		// At shutdown the job even waits for the end of the daemon, which waits for it.
		first, err := s.b.stopsBefore(ctx, unit)
		if len(first) > 0 && !slices.ContainsFunc(first, func(other string) bool { return slices.Contains(s.units, other) }) {
			_ = s.b.call(ctx, "StopUnit", unit, "ignore-dependencies") // the next look tries again
		}
		return left, err
	}
	return left, nil
}

// endProcesses ends what KillMode= has spared in a stopped unit, or systemd has given up on.
func (s *unitStop) endProcesses(ctx context.Context, unit string) (left string, err error) {
	found, err := s.b.processes(ctx, unit)
	if len(found) == 0 {
		return "", err
	}
	service, err := s.b.service(ctx, unit, "Result")
	timedOut := service.text("Result") == "timeout"
	if err != nil || s.op.KeepsProcesses() && !timedOut {
		return "", err
	}
	if time.Now().After(s.killAt) {
		s.killed = true
		proc.KillFound(s.Logger, s.op.Resource, found)
	} else if !timedOut { // a second signal could abort a final save
		for _, p := range found {
			// A later child may be doing that save.
			saving := slices.Contains(s.emptied, unit) && slices.ContainsFunc(found, func(q procfs.Stat) bool { return q.PID == p.PPID })
			if !saving && !slices.ContainsFunc(s.terminated, p.Same) {
				s.terminated = append(s.terminated, p)
				proc.Terminate(p.PID)
			}
		}
		s.emptied = lrmcore.Added(s.emptied, unit)
	}
	return fmt.Sprintf("unit %s has stopped, but these processes of it still run: %s", unit, proc.Describe(found, s.op.Hide)), nil
}

// stopsBefore returns the units whose stop jobs hold back that of a unit, directly or not.
func (b *bus) stopsBefore(ctx context.Context, unit string) ([]string, error) {
	units := []string{unit}
	for i := 0; i < len(units); i++ {
		later, err := b.related(ctx, units[i], "Before")
		if err != nil {
			return nil, err
		}
		for _, other := range later {
			if kind, err := b.jobType(ctx, other); err != nil {
				return nil, err
			} else if kind == "stop" || kind == "restart" {
				units = lrmcore.Added(units, other)
			}
		}
	}
	return units[1:], nil
}
