package lrm

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// startWatch is how long a service must live if it does not tell systemd when it is ready.
const startWatch = time.Second

// startUnit fails if the program exits at once. That moves the resource, whereas
// a failed monitor would restart it on the same node again and again.
func (l *LRM) startUnit(ctx context.Context, b *bus, r Result, unit string) (Result, error) {
	r, err := l.systemdJob(ctx, b, r, "StartUnit", unit, "active")
	if err != nil || r.RC != OK || !strings.HasSuffix(unit, ".service") {
		return r, err
	}
	// A service whose type cannot be read is watched too.
	service, err := b.properties(ctx, unit, systemdName+".Service", "Type")
	if kind, _ := service["Type"].Value().(string); err == nil && kind != "simple" && kind != "exec" && kind != "idle" {
		return r, nil
	}
	select {
	case <-ctx.Done():
		return r, ctx.Err()
	case <-time.After(min(startWatch, r.Op.Timeout/4)):
	}
	s, err := b.settled(ctx, unit)
	if err == nil && !s.running() {
		r.RC, r.ExitReason = ErrGeneric, fmt.Sprintf("unit %s ended right after its start and is %s; see journalctl -u %[1]s", unit, s.active)
	}
	return r, err
}
