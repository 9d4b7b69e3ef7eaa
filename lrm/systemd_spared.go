package lrm

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// awaitSpared waits for the processes that KillMode= has spared, and those of OnFailure= services. They may
// be a server that is still flushing, as in every unit generated from an init script. Spared ones that
// stay are ended, because nothing tells a forgotten writer from a process that was left on purpose.
func (l *LRM) awaitSpared(ctx context.Context, r *Result) {
	end := mostOf(ctx)
	patience := end.Add(-time.Until(end) / 3)
	for ; r.Succeeded(); time.Sleep(proofPause) {
		now := time.Now()
		if now.After(patience) && !r.Op.Shared {
			if l.endProcessesOf(ctx, r, (*bus).isStopped); !r.Succeeded() {
				return
			}
		}
		found, findErr := l.partsHaveProcesses(ctx, &r.Op)
		again, err := l.startedAgain(ctx, &r.Op) // asked last, because those processes may start it
		switch {
		case again:
			l.stopAgain(ctx, r)
		case !found && errors.Join(findErr, err) == nil:
			return
		case now.Before(end):
		case err != nil:
			r.RC, r.ExitReason = ErrGeneric, "it is not known whether it has stayed stopped: "+err.Error()
		default:
			l.cfg.Logger.Warn(fmt.Sprintf("%s counts as stopped, although %s has left processes running", r.Op.Resource, l.unitOf(&r.Op)))
			return
		}
	}
}

func (b *bus) isStopped(ctx context.Context, unit string) (bool, error) {
	s, err := b.state(ctx, unit)
	if errors.Is(err, ErrNotFound) {
		return true, nil
	}
	return err == nil && s.stopped(), err
}

// endProcessesOf ends the processes in some units of a resource, all at once, or fails its stop.
func (l *LRM) endProcessesOf(ctx context.Context, r *Result, choose func(*bus, context.Context, string) (bool, error)) {
	var err error
	find := func() (found []procStat) {
		err = l.eachUnit(ctx, &r.Op, func(b *bus, unit string) error {
			if chosen, err := choose(b, ctx, unit); !chosen {
				return err
			}
			pids, err := b.processes(ctx, unit)
			for _, pid := range pids {
				if p, err := readStat(pid); err == nil {
					found = append(found, p)
				}
			}
			return err
		})
		return found
	}
	endProcesses(ctx, r, find, func() { l.killFound(r.Op.Resource, find()) })
	if err != nil && !errors.Is(err, ErrNotFound) && r.Succeeded() {
		r.RC, r.ExitReason = ErrGeneric, "what its stop has left is not known: "+err.Error()
	}
}

// startedAgain reports whether a unit that has stopped, or a part of it, is no longer stopped.
func (l *LRM) startedAgain(ctx context.Context, op *Op) (bool, error) {
	left := ""
	err := l.withSystemd(ctx, func(b *bus) error {
		units, err := b.withParts(ctx, l.unitOf(op))
		for i := 0; err == nil && left == "" && i < len(units); i++ {
			left, err = b.unstopped(ctx, units[i])
		}
		return err
	})
	return left != "", err
}

// stopAgain stops such a unit together with its OnFailure= and OnSuccess= services, which might start it once more.
func (l *LRM) stopAgain(ctx context.Context, r *Result) {
	l.cfg.Logger.Warn(fmt.Sprintf("%s has been started during its stop, and is stopped again", r.Op.Resource))
	for ctx.Err() == nil {
		err := l.eachUnit(ctx, &r.Op, func(b *bus, unit string) error {
			left, err := b.unstopped(ctx, unit)
			if left != "" {
				b.stopIfSafe(ctx, &r.Op, unit)
			}
			return err
		})
		if seen, _ := l.observe(ctx, &r.Op); err == nil && seen != Present {
			l.endUnstopped(ctx, r)
			return
		}
		time.Sleep(settlePause)
	}
	r.RC, r.Seen, r.ExitReason = ErrGeneric, Present, fmt.Sprintf("unit %s was started during its stop, and has not stopped again", l.unitOf(&r.Op))
}
