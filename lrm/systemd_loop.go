package lrm

import (
	"context"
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
