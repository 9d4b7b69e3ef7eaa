package lrm

import (
	"cmp"
	"context"
	"fmt"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/script"
	"github.com/quorate/quorate/lrm/unit"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// noteRemains overrules a cleanup if the probe that follows finds nothing, although a part of the resource
// is plainly still there. What is merely unknown is left to the administrator, who has no other way out.
func (l *LRM) noteRemains(ctx context.Context, r *lrmcore.Result, held *lrmcore.Op) {
	held.KeepProcesses = cmp.Or(r.Op.KeepProcesses, held.KeepProcesses)
	ctx, cancel := context.WithTimeout(ctx, lrmcore.LeastStopTimeout)
	defer cancel()
	answer := make(chan string, 1)
	go func() { answer <- l.remains(ctx, held) }() // stalled storage may not answer
	select {
	case text := <-answer:
		if text != "" {
			if r.Seen = lrmcore.Present; lrmcore.Absent(r) || r.ExitReason == "" {
				r.ExitReason = text
			}
		}
	case <-ctx.Done():
		r.Seen, r.ExitReason = lrmcore.Present, "the search for what it has left did not end in time"
	}
}

// askFormerAgent overrules a cleanup if the agent was replaced, and the one that has started the service
// still finds it. The new one may look for another pid file, port or unit.
func (l *LRM) askFormerAgent(ctx context.Context, t *lrmcore.Execution, r *lrmcore.Result, held *lrmcore.Op) {
	if r.Seen == lrmcore.Present || lrmcore.SameAgent(held, t.Op()) || held.Class == "stonith" {
		return
	}
	op := *t.Op()
	op.Class, op.Provider, op.Type, op.Unmanaged = held.Class, held.Provider, held.Type, true
	op.Inherit(held)
	op.LocateAs(held)
	found := l.execute(ctx, lrmcore.Unqueued(op, t.CallID()))
	// A script without "status" runs from its start to its stop.
	statusless := held.Class == "heartbeat" && !lrmcore.IsProbe(held) && found.RC == lrmcore.NotRunning && !lrmcore.HasStatus(found.Output)
	if found.Status == lrmcore.TimedOut || found.Status == lrmcore.Done && (lrmcore.Running(found.RC) || statusless) {
		r.Seen, r.ExitReason = lrmcore.Present, fmt.Sprintf("its former agent %s does not report it as stopped", held.Type)
	}
}

// remains describes something that a stop of the resource would have ended, or returns "".
func (l *LRM) remains(ctx context.Context, op *lrmcore.Op) string {
	if left := l.mounts.Remains(op); left != "" {
		return left
	}
	if op.Shared || !script.MayHaveProcesses(op) {
		return ""
	}
	if live, _ := l.units.LiveContainers(ctx, op, append(unit.AgentContainers(op), op.Containers...)); len(live) > 0 {
		return unit.DescribeContainers(live, nil)
	}
	if l.units.Of(op) != "" {
		certain := *op // the administrator answers for a wrapper
		certain.Wrappers, certain.WrapperFailed, certain.Containers = nil, false, nil
		_, how := l.units.Observe(ctx, &certain)
		return how
	}
	var left []procfs.Stat
	if !op.KeepsProcesses() {
		if _, err := l.scripts.CgroupOf(op.Resource).Populated(); err != nil {
			return "its cgroup cannot be read: " + err.Error()
		}
		left = l.scripts.ProcessesOf(op.Resource)
	}
	if len(left) == 0 {
		return ""
	}
	return fmt.Sprintf("its process %s [%d] still runs", proc.Clean(left[0].Name), left[0].PID)
}
