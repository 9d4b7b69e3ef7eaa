package lrm

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"
)

// endRestartLoop waits until a unit has settled, and stops it if it has ended and systemd is about to
// restart it. Its next try could succeed beside the copy on another node.
func (b *bus) endRestartLoop(ctx context.Context, unit string) error {
	for {
		switch s, err := b.state(ctx, unit); {
		case err != nil || s.running() || s.stopped():
			return err
		case strings.HasPrefix(s.sub, "auto-restart"):
			_, err := b.job(ctx, "StopUnit", unit)
			return err
		}
		time.Sleep(settlePause / 2) // the default RestartSec= is one settlePause
	}
}

// cancelQueuedStart keeps a unit stopped that the cluster's probe is about to find stopped. At boot, the start
// of an enabled unit may still wait for another unit, and would then run beside the copy on another node.
func (l *LRM) cancelQueuedStart(ctx context.Context, op *Op) {
	if !probe(op) || op.TransitionKey == "" || op.Unmanaged || op.Shared {
		return
	}
	unit := cmp.Or(l.unitOf(op), l.scriptUnit(op))
	if unit == "" {
		return
	}
	_ = l.withSystemd(ctx, func(b *bus) error { // the probe itself reports a bus that fails
		if starts, err := b.willStart(ctx, unit); !starts {
			return err
		}
		if s, err := b.state(ctx, unit); err != nil || !s.stopped() {
			return err
		}
		l.cfg.Logger.Warn(fmt.Sprintf("systemd is about to start %s outside the cluster: cancelling that; if it is enabled, run: systemctl disable %[1]s", unit))
		_, err := b.job(ctx, "StopUnit", unit)
		return err
	})
}
