package mount

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// The kernel unmounts a frozen file system, but keeps its device in use. The snapshot job that
// froze it then has no path by which to thaw it, and the stop can never be proved.

// unitThawWait lets a write reach the frozen mount of a unit and keep it busy. The stop waits
// no longer, because systemd may stop the snapshot job with the unit.
const unitThawWait = time.Second

// stuckAfterKill is when a killed service should be gone. It is well within the second that force has.
const stuckAfterKill = 300 * time.Millisecond

// fiThaw is the request FITHAW of linux/fs.h.
const fiThaw = 0xC0045878

// AwaitThaw keeps a stop from unmounting a frozen file system, and thaws one that stays frozen for too long.
func (d *Driver) AwaitThaw(ctx context.Context, op lrmcore.Op) {
	if !mayFreeze(&op) {
		return
	}
	writable := make(chan struct{})
	go func() {
		defer close(writable)
		dirs := d.freezable(&op)
		overdue := time.AfterFunc(time.Until(proc.MostOf(ctx))*3/4, func() {
			if ctx.Err() == nil {
				d.thaw(&op)
			}
		})
		defer overdue.Stop()
		var writes sync.WaitGroup
		for _, dir := range dirs {
			writes.Go(func() { writeNothing(dir) })
		}
		writes.Wait()
	}()
	var enough <-chan time.Time
	if !lrmcore.IsMount(&op) {
		enough = time.After(unitThawWait)
	}
	select {
	case <-writable:
	case <-enough:
	case <-ctx.Done():
	}
}

// writeNothing waits, and keeps a mount busy, until it is thawed. Then the kernel refuses the long name.
// No signal ends that wait, so in a thread of the daemon it would keep the daemon from exiting.
func writeNothing(dir string) {
	_ = realtime.Run(exec.Command("rmdir", filepath.Join(dir, strings.Repeat("x", unix.NAME_MAX+1))))
}

// thaw ends a freeze that would otherwise cost a reset or fencing.
func (d *Driver) thaw(op *lrmcore.Op) {
	for _, dir := range d.freezable(op) {
		fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		if err != nil {
			continue // the unmount reports what matters
		}
		err = unix.IoctlSetInt(fd, fiThaw, 0)
		_ = unix.Close(fd)
		if err == nil {
			d.Logger.Warn(fmt.Sprintf("%s of %s was frozen and has been thawed for a stop: a snapshot under way may be inconsistent", dir, op.Resource))
		}
	}
}

// ThawBriefly thaws before force, which stalled storage must not keep from killing.
func (d *Driver) ThawBriefly(ctx context.Context, op lrmcore.Op) {
	if mayFreeze(&op) {
		ctx, cancel := context.WithTimeout(ctx, proc.SettlePause)
		defer cancel()
		proc.Attempt(ctx, func() error { d.thaw(&op); return nil })
	}
}

// ThawIfStuck calls [Driver.thawFor] shortly after force on a service.
func (d *Driver) ThawIfStuck(service string) {
	time.AfterFunc(stuckAfterKill, func() { d.thawFor(service) })
}

// thawFor thaws all file systems of the cluster if force has not released a service. It may be
// in a write to any of them, which no signal ends, and the node is about to reset.
func (d *Driver) thawFor(service string) {
	active := d.Journal.ActiveOps()
	if !slices.ContainsFunc(active, func(op *lrmcore.Op) bool { return op.Resource == service }) {
		return
	}
	for _, op := range active {
		if mayFreeze(op) {
			go d.thaw(op) // one on stalled storage must not hold up the rest
		}
	}
}

func mayFreeze(op *lrmcore.Op) bool { return mayHoldDevice(op) || len(op.Devices) > 0 }

// freezable returns where the devices of a resource are mounted, or its bind mount of another resource's device.
func (d *Driver) freezable(op *lrmcore.Op) (dirs []string) {
	for _, path := range slices.AppendSeq([]string{op.Device}, maps.Keys(op.Devices)) {
		if dev, ok := mountedDevice(&lrmcore.Op{Device: path}); ok {
			dirs = append(dirs, dev.MountPoints()...)
		}
	}
	isSource := func(other *lrmcore.Op) bool { return other.Device != "" && other.Mount.SameFileSystem(op.Mount) }
	if len(dirs) == 0 && slices.ContainsFunc(d.Journal.ActiveOps(), isSource) {
		if dir, _ := d.mountOf(op).Dir(); dir != "" { // the proof fails on an unreadable table
			return []string{dir}
		}
	}
	return dirs
}
