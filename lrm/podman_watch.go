package lrm

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// containerPause is the time between two searches for the containers of a unit that starts or stops.
	containerPause = 250 * time.Millisecond
	// restartGrace lets a restarted container set up its signal handlers: without one, its first process ignores TERM.
	restartGrace = time.Second
)

// watchContainers follows the containers of a unit during its start or stop, because systemd kills their conmon
// if the start fails. The function that it returns ends this.
func (l *LRM) watchContainers(ctx context.Context, op Op) (end func()) {
	unit := ""
	if op.Name == "start" || op.Name == "stop" && len(l.containersOf(&op)) > 0 {
		unit = cmp.Or(l.unitOf(&op), l.scriptUnit(&op))
	}
	if unit == "" {
		return func() {}
	}
	watching, cancel := context.WithCancel(ctx)
	goesOn := func() bool {
		select {
		case <-watching.Done():
			return false
		case <-time.After(containerPause):
			return true
		}
	}
	var watch sync.WaitGroup
	watch.Go(func() {
		if !goesOn() {
			return
		}
		due := map[int]time.Time{}
		_ = l.withSystemd(watching, func(b *bus) error { // the operation itself reports a bus that fails
			units, err := b.withParts(watching, unit)
			for more := err == nil; more; more = err == nil && goesOn() {
				if err = l.noteContainers(watching, b, &op, units); len(l.containersOf(&op)) > 0 {
					l.stopRestarted(ctx, &op, b.awaitedConmons(watching, units), due)
				}
			}
			return err
		})
	})
	return func() { cancel(); watch.Wait() }
}

// awaitedConmons returns the conmon processes of those units that systemd has signalled and is waiting for.
func (b *bus) awaitedConmons(ctx context.Context, units []string) []int {
	conmons, _ := b.conmonsIn(ctx, slices.DeleteFunc(slices.Clone(units), func(unit string) bool { // the next search reports a bus that fails
		s, err := b.state(ctx, unit)
		return err != nil || s.sub != "stop-sigterm" && s.sub != "final-sigterm"
	})...)
	return conmons
}

// stopRestarted has podman stop those of some containers that a restart policy has brought back: systemd would
// wait out its timeout for them. due holds when each conmon is to be examined, and the zero time afterwards.
func (l *LRM) stopRestarted(ctx context.Context, op *Op, conmons []int, due map[int]time.Time) {
	for _, conmon := range conmons {
		at, seen := due[conmon]
		if !seen {
			due[conmon] = time.Now().Add(restartGrace)
		}
		if id, _ := watchedBy(conmon); !at.IsZero() && time.Now().After(at) && slices.Contains(l.containersOf(op), id) {
			if due[conmon] = (time.Time{}); l.restartCount(ctx, op, id) > 0 {
				l.cfg.Logger.Warn(fmt.Sprintf("podman has restarted a container of %s, whose unit is stopping: stopping that; remove --restart from the unit", op.Resource))
				l.stopByPodman(ctx, op, func(pid int) bool { return pid == conmon })
			}
		}
	}
}

// restartCount returns how often its policy has restarted a container, or 0 if podman does not tell.
func (l *LRM) restartCount(ctx context.Context, op *Op, id string) int {
	ctx, cancel := context.WithTimeout(ctx, podmanPatience)
	defer cancel()
	out, _ := l.podman(ctx, op, "container", "inspect", "--format", "{{.RestartCount}}", id)
	count, _ := strconv.Atoi(strings.TrimSpace(out))
	return count
}
