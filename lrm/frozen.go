package lrm

import (
	"context"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// The kernel unmounts a frozen file system, but keeps its device in use. The snapshot job that
// froze it then has no path by which to thaw it, and the stop can never be proved.

// partThawWait lets a write reach a frozen mount that stops with a service. The write keeps
// that mount busy until it thaws, so the service need not wait.
const partThawWait = time.Second

// awaitThaw keeps a stop from unmounting a frozen file system. It returns why the stop cannot go on, or "".
func awaitThaw(ctx context.Context, op *Op) string {
	for _, device := range slices.Sorted(maps.Keys(op.Devices)) {
		takesWrites(ctx, &Op{Device: device}, partThawWait)
	}
	if op.Device == "" || takesWrites(ctx, op, time.Until(mostOf(ctx))) || ctx.Err() != nil {
		return ""
	}
	return "the file system on " + op.Device + " takes no writes: if it is frozen, thaw it with fsfreeze -u"
}

// takesWrites reports whether a write to the file system of a resource can begin within some time.
func takesWrites(ctx context.Context, op *Op, within time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	of := *op
	attempt(ctx, func() error {
		dev, ok := mountedDevice(&of)
		if !ok {
			return nil
		}
		for _, dir := range dev.MountPoints() {
			// The kernel waits for the thaw before it refuses the name. No signal ends that wait,
			// so in a thread of the daemon it would keep the daemon from exiting.
			_ = exec.Command("rmdir", filepath.Join(dir, strings.Repeat("x", unix.NAME_MAX+1))).Run()
		}
		return nil
	})
	return ctx.Err() == nil
}
