package script

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// orphanStop is a stop that an earlier daemon began and that is still running. Killing it would
// leave no way to prove the release, so the next operation on its resource waits for it.
type orphanStop struct {
	leader procfs.Stat
	ended  chan struct{}
}

// adoptStop keeps a stop in the journal until it has ended.
func (d *Driver) adoptStop(line journal.Line, leader procfs.Stat, quit <-chan struct{}) {
	o := orphanStop{leader, make(chan struct{})}
	if d.orphans == nil {
		d.orphans = map[string]orphanStop{}
	}
	d.orphans[line.Op.Resource] = o
	line.Begin = -leader.PID // no call of this process has that number
	d.Journal.Write(line)
	discardOutput(leader.PID)
	go func() {
		for {
			if p, err := procfs.ReadStat(leader.PID); err != nil || !p.Same(leader) || p.State == "Z" {
				closeStops(d.CgroupOf(line.Op.Resource))
				d.Journal.Write(journal.Line{End: line.Begin})
				close(o.ended)
				return
			}
			select {
			case <-quit:
				return
			case <-time.After(proc.ObservePause):
			}
		}
	}()
}

// discardOutput reads what an adopted stop prints, or it would block. Its pipes may have other numbers
// by now, but unlike those of a pipeline they are open in both directions; see [proc.WithReader].
func discardOutput(pgid int) {
	seen := map[string]bool{}
	for _, p := range proc.Family(pgid, func(p *procfs.Stat) bool { return p.PGID == pgid }) {
		links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.PID)) // the pattern is valid
		for _, link := range links {
			name, _ := os.Readlink(link) // closed meanwhile is no pipe
			if info, err := os.Lstat(link); err != nil || seen[name] || !strings.HasPrefix(name, "pipe:") || info.Mode()&0o600 != 0o600 {
				continue
			}
			pipe, err := os.OpenFile(link, os.O_RDONLY|syscall.O_NONBLOCK, 0)
			if seen[name] = err == nil; err != nil {
				continue
			}
			go func() {
				defer pipe.Close()
				_, _ = io.Copy(io.Discard, pipe)
			}()
		}
	}
}

// HasOrphan reports whether a stop of a resource was still running when this daemon began.
func (d *Driver) HasOrphan(resource string) bool {
	_, ok := d.orphans[resource]
	return ok
}

// AwaitOrphan waits for the adopted stop of a resource, and reports whether it has ended. It
// shares the fate of a stop that waits for it in vain.
func (d *Driver) AwaitOrphan(ctx context.Context, op *lrmcore.Op) bool {
	o, ok := d.orphans[op.Resource]
	if !ok {
		return true
	}
	select {
	case <-o.ended:
		return true
	case <-ctx.Done():
	}
	if p, err := procfs.ReadStat(o.leader.PID); err == nil && p.Same(o.leader) && op.Name == "stop" {
		proc.KillAll(p.PID, "", op.Hide)
	}
	return false
}
