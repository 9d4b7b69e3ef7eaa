package lrm

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// awaitSpared gives the processes that KillMode= has spared, and those of OnFailure= services, most of
// the rest of the stop's time. They may be a server that is still flushing, as in every unit generated
// from an init script. Those that stay are taken for left on purpose, unless the unit has started again.
func (l *LRM) awaitSpared(ctx context.Context, r *Result) {
	for end := mostOf(ctx); r.Succeeded(); time.Sleep(proofPause) {
		found, findErr := l.partsHaveProcesses(ctx, &r.Op)
		again, err := l.startedAgain(ctx, &r.Op) // asked last, because those processes may start it
		switch {
		case again:
			l.stopAgain(ctx, r)
		case !found && errors.Join(findErr, err) == nil, errors.Is(err, ErrNotFound):
			return
		case time.Now().Before(end):
		case err != nil:
			r.RC, r.ExitReason = ErrGeneric, "it is not known whether it has stayed stopped: "+err.Error()
		default:
			l.cfg.Logger.Warn(fmt.Sprintf("%s counts as stopped, although the KillMode of %s has left processes running", r.Op.Resource, l.unitOf(&r.Op)))
			return
		}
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
