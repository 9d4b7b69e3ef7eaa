package lrm

import (
	"context"
	"maps"
	"slices"
	"time"
)

// A resource whose parameters were changed is probed and stopped with the former ones. Whoever refreshes it in
// maintenance may have started it with the new ones by hand, beside the old copy, so its stop looks for that too.

// ownParams returns the parameters of the resource among those of an operation.
func ownParams(op *Op) map[string]string {
	params := maps.Clone(op.Params)
	maps.DeleteFunc(params, func(name, _ string) bool { return ofOperation(name) })
	return params
}

// noteRefreshed records the parameters of a probe that follows a refresh in maintenance, if they are new.
func (c *Core) noteRefreshed(op *Op) {
	a := c.active.m[op.Resource]
	if a == nil || !a.cleaned || !op.Unmanaged || !probe(op) || op.Params == nil || !sameAgent(&a.op, op) {
		return
	}
	if a.op.Refreshed = ownParams(op); maps.Equal(a.op.Refreshed, ownParams(&a.op)) {
		a.op.Refreshed = nil
	}
	c.noteActive(op.Resource)
}

// stopRefreshed completes a successful stop by that of a copy with [Op.Refreshed], unless it is another resource's.
func (l *LRM) stopRefreshed(ctx context.Context, t *task, r Result) Result {
	if r.Op.Name != "stop" || !r.Succeeded() || t.op.Refreshed == nil || slices.ContainsFunc(l.journal.activeOps(), func(other *Op) bool {
		return other.Resource != t.op.Resource && sameAgent(other, &t.op) && maps.Equal(ownParams(other), t.op.Refreshed)
	}) {
		return r
	}
	op := t.op
	op.inherit(&Op{Params: t.op.Refreshed})
	op.locateAs(&Op{})
	op.Name = "monitor"
	found := l.execute(ctx, &task{op: op, callID: t.callID})
	if rejected(&found) || found.Status == Done && found.RC == NotRunning { // new parameters may simply be wrong
		return r
	}
	op.locateAs(&found.Op)
	op.Name = "stop"
	second := l.execute(ctx, &task{op: op, callID: t.callID})
	if second.Succeeded() {
		return r
	}
	second.Op, second.LastRun, second.ExecTime = r.Op, r.LastRun, time.Since(r.LastRun)
	return second
}
