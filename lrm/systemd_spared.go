package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// awaitSpared waits for the processes that KillMode= has spared, and those of OnFailure= services. They may
// be a server that is still flushing, as in every unit generated from an init script. Spared ones that
// stay are ended, because nothing tells a forgotten writer from a process that was left on purpose.
func (l *LRM) awaitSpared(ctx context.Context, r *Result) {
	began, end := time.Now(), mostOf(ctx)
	patience := sparedUntil(ctx)
	proof, cancel := withProofTime(ctx)
	defer cancel()
	for ; r.Succeeded(); time.Sleep(min(max(time.Since(began)/20, proofPause), 4*proofPause)) {
		now := time.Now()
		if !r.Op.Shared && (now.After(patience) || l.forcedWithin(r.Op.Resource, 2*now.Sub(began))) {
			if l.endProcessesOf(ctx, r, (*bus).isStopped); !r.Succeeded() {
				return
			}
		}
		found, findErr := l.hasWorkLeft(proof, &r.Op)
		again, err := l.startedAgain(proof, &r.Op) // asked last, because those processes may start it
		switch err = cmp.Or(findErr, err); {
		case again:
			l.stopAgain(ctx, r)
		case err == nil && !found:
			return
		case err == nil && r.Op.Shared && now.After(end):
			l.cfg.Logger.Warn(fmt.Sprintf("%s counts as stopped, although %s has left processes running", r.Op.Resource, l.unitOf(&r.Op)))
			return
		case proof.Err() != nil:
			r.RC, r.ExitReason = ErrGeneric, fmt.Sprintf("it is not known whether all its processes have ended: %v", cmp.Or(err, proof.Err()))
		}
	}
}

// sparedUntil is when a stop asks the processes to end that systemd has left.
func sparedUntil(stop context.Context) time.Time {
	end := mostOf(stop)
	return end.Add(-time.Until(end) / 3)
}

// endSurvivors signals the processes that systemd has given up on, because they would fail the stop.
// SIGTERM could abort a final save. So it goes only to those that have had no signal, and once for
// each unit, which asked records.
func (b *bus) endSurvivors(ctx context.Context, units []string, asked map[string]bool, overdue bool) {
	for _, unit := range units {
		pids, _ := b.processes(ctx, unit) // the stop itself reports a bus that fails
		if len(pids) == 0 {
			continue
		}
		if stopped, _ := b.isStopped(ctx, unit); !stopped {
			continue
		}
		left, _ := b.survivors(ctx, unit)
		service, err := b.service(ctx, unit)
		if left == "" || err != nil {
			continue
		}
		ask := !asked[unit] && (service.killMode == "none" || service.killMode == "mixed" && service.result != "timeout")
		asked[unit] = true
		for _, pid := range pids {
			if pid > 0 && overdue && service.sendsKill {
				_ = unix.Kill(pid, unix.SIGKILL) // gone already is as good
			} else if pid > 0 && ask {
				_ = unix.Kill(pid, unix.SIGTERM)
				_ = unix.Kill(pid, unix.SIGCONT)
			}
		}
	}
}

// forcedWithin reports whether a stop sequence is going to use force on a resource within some time.
func (l *LRM) forcedWithin(resource string, d time.Duration) (soon bool) {
	if l.gone == nil { // a single operation has no sequence
		return false
	}
	l.ask(func() {
		it := l.core.seq.item(resource)
		soon = it != nil && l.core.seq.urgent && !it.Force.IsZero() && time.Until(it.Force) < d
	})
	return soon
}

// hasWorkLeft reports whether a unit of a resource has processes or is going to have some, like a
// handler that waits for another unit or for its restart.
func (l *LRM) hasWorkLeft(ctx context.Context, op *Op) (found bool, err error) {
	err = l.eachUnit(ctx, op, func(b *bus, unit string) error {
		starts, jobErr := b.willStart(ctx, unit)
		pids, listErr := b.processes(ctx, unit)
		s, err := b.state(ctx, unit)
		found = found || starts || len(pids) > 0 || err == nil && !isSession(unit) && !s.stopped() && s.sub != "exited"
		if errors.Is(err, ErrNotFound) {
			return listErr
		}
		return cmp.Or(jobErr, listErr, err)
	})
	return found, err
}

// endHandlers stops the OnFailure= and OnSuccess= services of some units, which may write to their data.
// If that fails, their processes keep the stop from succeeding.
func (l *LRM) endHandlers(ctx context.Context, b *bus, op *Op, units []string, overdue bool) {
	all, err := l.withHandlers(ctx, b, slices.Clone(units))
	if err != nil {
		return
	}
	for _, handler := range all[len(units):] {
		if left, _ := b.unstopped(ctx, handler); left == "" {
			continue
		}
		if !b.mayBeStopping(ctx, handler) {
			l.cfg.Logger.Warn(fmt.Sprintf("%s is stopped, because it would outlast the stop of %s", handler, op.Resource))
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, handler, "replace")
		}
		if overdue {
			b.manager.CallWithContext(ctx, systemdManager+".KillUnit", 0, handler, "all", int32(unix.SIGKILL))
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
	proof, cancel := withProofTime(ctx)
	defer cancel()
	var err error
	var found []procStat
	find := func() []procStat {
		found = nil
		err = l.eachUnit(proof, &r.Op, func(b *bus, unit string) error {
			if chosen, err := choose(b, proof, unit); !chosen {
				return err
			}
			pids, err := b.processes(proof, unit)
			for _, pid := range pids {
				if p, err := readStat(pid); err == nil {
					found = append(found, p)
				}
			}
			return err
		})
		return found
	}
	endProcesses(ctx, r, find, func() { l.killFound(r.Op.Resource, found) })
	if err != nil && !errors.Is(err, ErrNotFound) && r.Succeeded() {
		r.RC, r.ExitReason = ErrGeneric, "what its stop has left is not known: "+err.Error()
	}
}

// startedAgain reports whether a unit that has stopped, or a part of it, is no longer stopped.
// An upheld one counts too: its start limit may only have delayed the next start.
func (l *LRM) startedAgain(ctx context.Context, op *Op) (bool, error) {
	left := ""
	err := l.withSystemd(ctx, func(b *bus) error {
		units, err := b.withParts(ctx, l.unitOf(op))
		for i := 0; err == nil && left == "" && i < len(units); i++ {
			if left, err = b.unstopped(ctx, units[i]); left == "" && err == nil {
				left, err = b.firstActive(ctx, units[i], nil, "UpheldBy")
			}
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
				l.stopTriggers(ctx, b, &r.Op, unit)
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
