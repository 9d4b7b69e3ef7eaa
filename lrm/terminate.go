package lrm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/core"
)

// endScript completes the stop of a script by ending what is left in its cgroup. older are the processes
// that were there before the stop. A stop that has failed may have done so because of them, and is worth a repeat.
func (l *LRM) endScript(ctx context.Context, r *Result, older []int) {
	op := &r.Op
	if len(older) == 0 && l.isScriptService(op) {
		op.Unreachable = true // it has crashed, or was restarted by hand
	}
	// An agent that refuses to stop a primary gets a demotion first.
	if op.KeepsProcesses() || r.Status != Done || r.RC == RunningPromoted {
		return
	}
	group := l.cgroupOf(op.Resource)
	if err := l.endCgroup(ctx, op, group, older); err != nil {
		r.RC, r.Seen, r.ExitReason = ErrGeneric, Present, err.Error()
		return
	}
	group.Remove()
	if r.Repeatable = !r.Succeeded() && len(older) > 0; r.Repeatable {
		l.cfg.Logger.Warn(fmt.Sprintf("the stop of %s has failed, and its processes have ended: the stop is repeated", op.Resource))
	}
}

// endCgroup asks the processes in a cgroup to end, and kills them near the end of a stop's time. It returns nil when the
// group is empty. A process that is not among the older ones is asked only once its parent has gone: it may be saving that one's data.
func (l *LRM) endCgroup(ctx context.Context, op *Op, group cgroup.Group, older []int) error {
	if group.Empty() {
		return nil
	}
	killAt := killTime(ctx)
	ctx, cancel := withProofTime(ctx)
	defer cancel()
	var asked []procStat
	for killed := false; ; {
		left := processesIn(group)
		for _, p := range left {
			hasParent := slices.ContainsFunc(left, func(q procStat) bool { return q.pid == p.ppid })
			if slices.ContainsFunc(asked, p.same) || hasParent && !slices.Contains(older, p.pid) {
				continue
			}
			if asked = append(asked, p); len(asked) == 1 {
				l.cfg.Logger.Info(fmt.Sprintf("%s: ending %d remaining process(es), among them %s [%d]", op.Resource, len(left), clean(p.name), p.pid))
			}
			terminate(p.pid)
		}
		if time.Now().After(killAt) {
			if group.Kill(); !killed {
				l.logKilled(op.Resource, left)
			}
			killed = true
		}
		pause, cancel := context.WithTimeout(ctx, core.ProofPause)
		if group.AwaitEmpty(pause) != nil {
			<-pause.Done()
		}
		cancel()
		switch populated, err := group.Populated(); {
		case !populated:
			awaitReaped(asked)
			return nil
		case ctx.Err() == nil:
		case err != nil:
			return fmt.Errorf("its cgroup cannot be read: %w", err)
		default:
			return errors.New("these processes of its program do not end: " + describe(processesIn(group), op.Hide))
		}
	}
}

// terminate asks a process to end. One that has gone already is as good.
func terminate(pid int) {
	_ = unix.Kill(pid, unix.SIGTERM)
	_ = unix.Kill(pid, unix.SIGCONT) // a suspended one handles no signal
}

func (l *LRM) killFound(resource string, found []procStat) {
	kill(found)
	l.logKilled(resource, found)
}

func (l *LRM) logKilled(resource string, killed []procStat) {
	if len(killed) > 0 {
		l.cfg.Logger.Warn(fmt.Sprintf("%s: killed %d process(es), among them %s [%d]", resource, len(killed), clean(killed[0].name), killed[0].pid))
	}
}

// awaitReaped gives ended processes a moment to disappear: to an agent that looks at a
// pid file, a zombie is still running.
func awaitReaped(ps []procStat) {
	exists := func(p procStat) bool { now, err := readStat(p.pid); return err == nil && p.same(now) }
	for end := time.Now().Add(reapPause); slices.ContainsFunc(ps, exists) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// killTime is when a stop kills what has not ended. It leaves time for the proof.
func killTime(ctx context.Context) time.Time {
	end := mostOf(ctx)
	if deadline, ok := ctx.Deadline(); ok && deadline.Sub(end) < time.Second {
		return deadline.Add(-min(time.Second, time.Until(deadline)*3/4))
	}
	return end
}

// proofTime is by how much the proof that killed processes are gone may exceed the timeout of a stop.
// The kill is late by design, so a busy machine would otherwise be fenced for it. No deadline moves by this.
const proofTime = 5 * time.Second

// withProofTime returns a context that is cancelled with that of a stop, but expires later.
func withProofTime(stop context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := stop.Deadline()
	if !ok {
		return context.WithCancel(stop)
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(stop), deadline.Add(proofTime))
	context.AfterFunc(stop, func() {
		if errors.Is(stop.Err(), context.Canceled) {
			cancel()
		}
	})
	return ctx, cancel
}
