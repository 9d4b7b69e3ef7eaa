package lrm

import (
	"context"
	"slices"
	"strings"
	"time"
)

// strayGrace is how long a mount that the cluster has not made gets to go by itself.
const strayGrace = 10 * time.Second

// unmountMissed unmounts what a successful stop has left: the mount itself, if its path now leads
// elsewhere, and other mounts of its device, such as a bind mount for a backup.
func (l *LRM) unmountMissed(ctx context.Context, op *Op) {
	if slices.Contains([]string{"false", "no", "off", "0"}, strings.ToLower(op.Params["force_unmount"])) {
		return
	}
	mount, env := l.mountOf(op), l.forceEnv(op)
	attempt(ctx, func() error { return mount.Unmount(env) })

	grace, cancel := context.WithTimeout(ctx, min(strayGrace, time.Until(mostOf(ctx))/2))
	defer cancel()
	if seen, _ := l.awaitGone(grace, op); seen != Present || l.managesBindMount() {
		return
	}
	if dev, ok := l.deviceOf(op); ok {
		attempt(ctx, func() error { return dev.Unmount(env) })
	}
}

// managesBindMount reports whether another resource may be such a mount. That has a stop of its own.
func (l *LRM) managesBindMount() bool {
	return slices.ContainsFunc(l.journal.activeOps(), func(op *Op) bool {
		return isBindMount(op) || isMountUnit(op.Unit) && op.Device == "" || op.Params["nfs_shared_infodir"] != ""
	})
}

func isBindMount(op *Op) bool {
	return isMount(op) && strings.Contains(op.Params["options"]+op.Params["4"], "bind")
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
