package lrm

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
)

// An unmount kills the users of its file system. A service that no constraint orders after it
// may be saving its data just then, or running the stop command that proves its release.

const (
	// stopGap is how long the DC may take between one stop on a node and the next.
	stopGap = time.Second
	// userSearch bounds one search for the users of a file system.
	userSearch = time.Second
)

// UnmountDelay is how long the stop of a resource with this agent or unit may wait for other
// stops before its timeout begins.
func UnmountDelay(agent string) time.Duration {
	if agent == "Filesystem" || isMountUnit(agent) {
		return 5 * time.Minute
	}
	return 0
}

// awaitUnordered delays the stop of a file system while it is in use and the node is stopping other resources.
func (l *LRM) awaitUnordered(ctx context.Context, t *task, op *Op) {
	if op.Name != "stop" || l.gone == nil || UnmountDelay(op.Type) == 0 || !l.mayServeOthers(ctx, *op) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, UnmountDelay(op.Type))
	defer cancel()
	defer l.ask(func() { t.delayed = false })
	var awaited []string
	for lastStop := time.Now(); ctx.Err() == nil && time.Since(lastStop) < stopGap; time.Sleep(proofPause) {
		var stopping []string
		var inTime bool
		l.ask(func() { stopping, inTime = l.core.delay(t, time.Now()), l.core.seq.mayAwait(op.Resource, time.Now()) })
		oneEnded := slices.ContainsFunc(awaited, func(name string) bool { return !slices.Contains(stopping, name) })
		if !inTime || oneEnded && !l.mayServeOthers(ctx, *op) {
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

// mayServeOthers reports whether a file system is seen to have users, and these may belong to another resource.
func (l *LRM) mayServeOthers(ctx context.Context, op Op) bool {
	if !slices.ContainsFunc(l.journal.activeOps(), func(other *Op) bool {
		return other.Resource != op.Resource && other.Class != "stonith" && other.Device == "" && !agents.IsAddress(other.Class, other.Provider, other.Type)
	}) {
		return false
	}
	used := make(chan bool, 1)
	go func() { // stalled storage may not answer
		if dev, ok := l.deviceOf(&op); ok {
			used <- dev.HasUsers()
		} else {
			used <- l.mountOf(&op).HasUsers()
		}
	}()
	select {
	case answer := <-used:
		return answer
	case <-time.After(userSearch):
		return true
	case <-ctx.Done():
		return false
	}
}

// mayAwait reports whether the stop of a file system can still wait. It keeps half of the time until
// force for itself and for what stops after it.
func (s *sequence) mayAwait(mount string, now time.Time) bool {
	it := s.item(mount)
	return it == nil || !s.urgent || it.Force.IsZero() || now.Before(it.share(1, 2))
}

// delay notes that an execution waits for others. Then it holds no slot, and its timeout has not begun.
// It returns the other resources that do not wait too, and whose stop, or a step towards it, is queued or under way.
func (c *Core) delay(t *task, now time.Time) (stopping []string) {
	if t.delayed = true; !t.began.IsZero() {
		c.sched.free(t)
		t.began = now
	}
	stops := func(t *task) bool {
		return t != nil && slices.Contains([]string{"stop", "demote", "notify", "migrate_to"}, t.op.Name)
	}
	for name, lane := range c.sched.lanes {
		waiting := lane.current != nil && lane.current.delayed
		if name != t.op.Resource && !waiting && (stops(lane.current) || slices.ContainsFunc(lane.queue, stops)) {
			stopping = append(stopping, name)
		}
	}
	return stopping
}
