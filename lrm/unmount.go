package lrm

import (
	"context"
	"slices"
	"strings"
	"time"
)

// userGrace is how long a process that still uses the device after the agent's stop has between TERM and KILL.
const userGrace = 10 * time.Second

// unmountMissed unmounts what a successful stop has left: the mount itself, if its path now leads
// elsewhere, and all other mounts of its device, in every mount namespace.
func (l *LRM) unmountMissed(ctx context.Context, op *Op) {
	ctx, cancel := context.WithDeadline(ctx, mostOf(ctx)) // the proof needs the rest
	defer cancel()
	mount, env := l.mountOf(op), l.agentEnv(op)
	env.Stderr = &lines{each: func(line string) { l.cfg.Logger.Info(op.Resource + ": after its stop: " + line) }}
	var killAt time.Time
	if !slices.Contains([]string{"false", "no", "off", "0"}, strings.ToLower(op.Params["force_unmount"])) {
		killAt = time.Now().Add(min(userGrace, time.Until(mostOf(ctx))/2))
		attempt(ctx, func() error { return mount.Unmount(env) })
	}
	if dev, ok := l.deviceOf(op); ok {
		attempt(ctx, func() error { dev.Clear(ctx, env, killAt); return nil })
	}
}

// attempt runs an unmount, which may hang on stalled storage. The observation that follows shows a failure.
func attempt(ctx context.Context, unmount func() error) {
	done := make(chan error, 1)
	go func() { done <- unmount() }()
	select {
	case <-done:
	case <-ctx.Done():
	}
}
