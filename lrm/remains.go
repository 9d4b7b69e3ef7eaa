package lrm

import (
	"cmp"
	"context"
	"fmt"

	"github.com/quorate/quorate/lrm/core"
)

// noteRemains overrules a cleanup if the probe that follows finds nothing, although a part of the resource
// is plainly still there. What is merely unknown is left to the administrator, who has no other way out.
func (l *LRM) noteRemains(ctx context.Context, r *Result, held *Op) {
	held.KeepProcesses = cmp.Or(r.Op.KeepProcesses, held.KeepProcesses)
	ctx, cancel := context.WithTimeout(ctx, core.LeastStopTimeout)
	defer cancel()
	answer := make(chan string, 1)
	go func() { answer <- l.remains(ctx, held) }() // stalled storage may not answer
	select {
	case text := <-answer:
		if text != "" {
			if r.Seen = Present; core.Absent(r) || r.ExitReason == "" {
				r.ExitReason = text
			}
		}
	case <-ctx.Done():
		r.Seen, r.ExitReason = Present, "the search for what it has left did not end in time"
	}
}

// askFormerAgent overrules a cleanup if the agent was replaced, and the one that has started the service
// still finds it. The new one may look for another pid file, port or unit.
func (l *LRM) askFormerAgent(ctx context.Context, t *core.Execution, r *Result, held *Op) {
	if r.Seen == Present || core.SameAgent(held, t.Op()) || held.Class == "stonith" {
		return
	}
	op := *t.Op()
	op.Class, op.Provider, op.Type, op.Unmanaged = held.Class, held.Provider, held.Type, true
	op.Inherit(held)
	op.LocateAs(held)
	found := l.execute(ctx, core.Unqueued(op, t.CallID()))
	// A script without "status" runs from its start to its stop.
	statusless := held.Class == "heartbeat" && !core.IsProbe(held) && found.RC == NotRunning && !core.HasStatus(found.Output)
	if found.Status == TimedOut || found.Status == Done && (core.Running(found.RC) || statusless) {
		r.Seen, r.ExitReason = Present, fmt.Sprintf("its former agent %s does not report it as stopped", held.Type)
	}
}

// remains describes something that a stop of the resource would have ended, or returns "".
func (l *LRM) remains(ctx context.Context, op *Op) string {
	if dir, _ := l.mountOf(op).Dir(); dir != "" {
		return "it is mounted on " + dir
	}
	for _, part := range unitDevices(op) {
		if dev, ok := l.deviceOf(part); ok {
			if use := dev.Use(); use != "" {
				return use
			}
		}
	}
	if op.Shared || !mayHaveProcesses(op) {
		return ""
	}
	if live, _ := l.liveContainers(ctx, op, append(agentContainers(op), op.Containers...)); len(live) > 0 {
		return describeContainers(live, nil)
	}
	if l.unitOf(op) != "" {
		certain := *op // the administrator answers for a wrapper
		certain.Wrappers, certain.WrapperFailed, certain.Containers = nil, false, nil
		_, how := l.observeUnit(ctx, &certain)
		return how
	}
	var left []procStat
	if !op.KeepsProcesses() {
		if _, err := l.cgroupOf(op.Resource).Populated(); err != nil {
			return "its cgroup cannot be read: " + err.Error()
		}
		left = l.processesOf(op.Resource)
	}
	if len(left) == 0 {
		return ""
	}
	return fmt.Sprintf("its process %s [%d] still runs", clean(left[0].name), left[0].pid)
}
