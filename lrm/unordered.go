package lrm

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/unit"
)

// An unmount kills the users of its file system. A service that no constraint orders after it
// may be saving its data just then, or running the stop command that proves its release.

// stopGap is how long the DC may take between one stop on a node and the next.
const stopGap = time.Second

// UnmountDelay is how long the stop of a resource with this agent or unit may wait for other
// stops before its timeout begins.
func UnmountDelay(agent string) time.Duration {
	if agent == "Filesystem" || unit.IsMount(agent) {
		return 5 * time.Minute
	}
	return 0
}

// awaitUnordered delays the stop of a file system while it is in use and the node is stopping other resources.
func (l *LRM) awaitUnordered(ctx context.Context, t *lrmcore.Execution, op *lrmcore.Op) {
	if op.Name != "stop" || l.gone == nil || UnmountDelay(op.Type) == 0 || !l.mounts.MayServeOthers(ctx, *op) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, UnmountDelay(op.Type))
	defer cancel()
	defer l.ask(func() { l.core.EndDelay(t) })
	var awaited []string
	for lastStop := time.Now(); ctx.Err() == nil && time.Since(lastStop) < stopGap; time.Sleep(lrmcore.ProofPause) {
		var stopping []string
		var inTime bool
		l.ask(func() { stopping, inTime = l.core.Delay(t, time.Now()) })
		oneEnded := slices.ContainsFunc(awaited, func(name string) bool { return !slices.Contains(stopping, name) })
		if !inTime || oneEnded && !l.mounts.MayServeOthers(ctx, *op) {
			return
		}
		if len(awaited) == 0 && len(stopping) > 0 {
			l.cfg.Logger.Warn(fmt.Sprintf("%s is in use, so its stop waits for that of %s: put it in a group with the services that use it, or order them", op.Resource, strings.Join(stopping, ", ")))
		}
		if awaited = stopping; len(stopping) > 0 {
			lastStop = time.Now()
		}
	}
}
