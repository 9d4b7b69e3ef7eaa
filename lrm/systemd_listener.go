package lrm

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
)

// idleUnmount is the time in which most file systems without users are unmounted.
const idleUnmount = 50 * time.Millisecond

// listener is a Listen line of a socket unit.
type listener struct{ Kind, Address string }

// below reports whether it is a file below a directory.
func (l listener) below(dir string) bool {
	if !filepath.IsAbs(l.Address) {
		return false
	}
	if strings.HasPrefix(l.Address, dir+"/") {
		return true
	}
	parent, err := filepath.EvalSymlinks(filepath.Dir(l.Address))
	return err == nil && strings.HasPrefix(parent+"/", dir+"/")
}

// stopListenersIfBusy stops the socket units that listen on a file system, unless that is unmounted at once.
// systemd holds their files, and cannot be killed like other users. This runs beside the unmount, which
// must not wait for systemd, until the returned function is called.
func (l *LRM) stopListenersIfBusy(ctx context.Context, op Op) (end func()) {
	if !isMount(&op) {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(idleUnmount, func() {
		dir, _ := l.mountOf(&op).Dir() // the unmount reports what is missed here
		if dir == "" && !op.NeverRan {
			dir, _ = agents.MountOf(op.Params).Dir()
		}
		if dir != "" {
			_ = l.withSystemd(ctx, func(b *bus) error { return l.stopListeners(ctx, b, dir) })
		}
	})
	return func() { timer.Stop(); cancel() }
}

func (l *LRM) stopListeners(ctx context.Context, b *bus, dir string) error {
	sockets, failure := b.matching(ctx, "*.socket")
	for _, socket := range sockets {
		var listeners []listener
		all, err := b.properties(ctx, socket, systemdName+".Socket", "Listen")
		failure = cmp.Or(failure, err)
		if v, ok := all["Listen"]; !ok || v.Store(&listeners) != nil || !slices.ContainsFunc(listeners, func(x listener) bool { return x.below(dir) }) {
			continue
		}
		if stopped, _ := b.isStopped(ctx, socket); !stopped {
			l.cfg.Logger.Warn(fmt.Sprintf("stopping %s, which listens on a file in %s", socket, dir))
			failure = cmp.Or(failure, b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, socket, "ignore-dependencies").Err)
		}
	}
	return failure
}
