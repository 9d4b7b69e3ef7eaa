package script

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// FinishStop completes the stop of a script by ending what is left in its cgroup. older are the processes
// that were there before the stop. A stop that has failed may have done so because of them, and is worth a repeat.
func (d *Driver) FinishStop(ctx context.Context, r *lrmcore.Result, older []int) {
	op := &r.Op
	if len(older) == 0 && d.IsService(op) {
		op.Unreachable = true // it has crashed, or was restarted by hand
	}
	// An agent that refuses to stop a primary gets a demotion first.
	if op.KeepsProcesses() || r.Status != lrmcore.Done || r.RC == lrmcore.RunningPromoted {
		return
	}
	group := d.CgroupOf(op.Resource)
	if err := d.endCgroup(ctx, op, group, older); err != nil {
		r.RC, r.Seen, r.ExitReason = lrmcore.ErrGeneric, lrmcore.Present, err.Error()
		return
	}
	group.Remove()
	if r.Repeatable = !r.Succeeded() && len(older) > 0; r.Repeatable {
		d.Logger.Warn(fmt.Sprintf("the stop of %s has failed, and its processes have ended: the stop is repeated", op.Resource))
	}
}

// endCgroup asks the processes in a cgroup to end, and kills them near the end of a stop's time. It returns nil when the
// group is empty. A process that is not among the older ones is asked only once its parent has gone: it may be saving that one's data.
func (d *Driver) endCgroup(ctx context.Context, op *lrmcore.Op, group cgroup.Group, older []int) error {
	if group.Empty() {
		return nil
	}
	killAt := proc.KillTime(ctx)
	ctx, cancel := proc.WithProofTime(ctx)
	defer cancel()
	var asked []procfs.Stat
	for killed := false; ; {
		left := proc.ProcessesIn(group)
		for _, p := range left {
			hasParent := slices.ContainsFunc(left, func(q procfs.Stat) bool { return q.PID == p.PPID })
			if slices.ContainsFunc(asked, p.Same) || hasParent && !slices.Contains(older, p.PID) {
				continue
			}
			if asked = append(asked, p); len(asked) == 1 {
				d.Logger.Info(fmt.Sprintf("%s: ending %d remaining process(es), among them %s [%d]", op.Resource, len(left), proc.Clean(p.Name), p.PID))
			}
			proc.Terminate(p.PID)
		}
		if time.Now().After(killAt) {
			if group.Kill(); !killed {
				proc.LogKilled(d.Logger, op.Resource, left)
			}
			killed = true
		}
		pause, cancel := context.WithTimeout(ctx, lrmcore.ProofPause)
		if group.AwaitEmpty(pause) != nil {
			<-pause.Done()
		}
		cancel()
		switch populated, err := group.Populated(); {
		case !populated:
			proc.AwaitReaped(asked)
			return nil
		case ctx.Err() == nil:
		case err != nil:
			return fmt.Errorf("its cgroup cannot be read: %w", err)
		default:
			return errors.New("these processes of its program do not end: " + proc.Describe(proc.ProcessesIn(group), op.Hide))
		}
	}
}
