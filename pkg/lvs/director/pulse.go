package director

import (
	"context"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/pidfile"
)

const (
	// pulseTime is how long a daemon may go without a turn of its loop.
	pulseTime = 5 * time.Second
	// slowWork is how long it may wait for the kernel or a name server.
	slowWork = 45 * time.Second
	// lastChance is how long an overdue daemon is watched before it counts as hung: after
	// a pause of the whole machine it is overdue through no fault of its own.
	lastChance = 2 * lookEvery
)

// pulse is the file in which a daemon promises by when it will write it again. The zero
// value promises nothing.
type pulse string

// uptime is a clock that all processes share and nobody sets.
func uptime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // this clock always exists
	return time.Duration(t.Nano())
}

// promise says that the next one follows within a time.
func (p pulse) promise(within time.Duration) {
	f, err := os.OpenFile(string(p), os.O_WRONLY|os.O_CREATE, 0o644)
	if err == nil {
		_, err = fmt.Fprintf(f, "%10d %20d\n", os.Getpid(), uptime()+within) // one length, so never half written
		f.Close()
	}
	if err != nil {
		p.end() // an old promise would get a working daemon killed
	}
}

func (p pulse) end() { _ = os.Remove(string(p)) }

// overdue reports whether a process has broken its promise.
func (p pulse) overdue(pid int) bool {
	b, _ := bounded.ReadFile(string(p), bounded.State)
	var by int
	var until int64
	_, err := fmt.Sscan(string(b), &by, &until)
	return err == nil && by == pid && uptime() > time.Duration(until)
}

// hangs reports whether a process is overdue and stays so.
func (p pulse) hangs(ctx context.Context, pid int) bool {
	watch, cancel := context.WithTimeout(ctx, lastChance)
	defer cancel()
	return pidfile.Await(watch, func() bool { return !p.overdue(pid) }) != nil && ctx.Err() == nil && p.overdue(pid)
}
