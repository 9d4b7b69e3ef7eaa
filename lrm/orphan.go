package lrm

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
)

// orphanStop is a stop that an earlier daemon began and that is still running. Killing it would
// leave no way to prove the release, so the next operation on its resource waits for it.
type orphanStop struct {
	leader procStat
	ended  chan struct{}
}

// adoptStop keeps a stop in the journal until it has ended.
func (l *LRM) adoptStop(line journal.Line, leader procStat) {
	o := orphanStop{leader, make(chan struct{})}
	l.orphans[line.Op.Resource] = o
	line.Begin = -leader.pid // no call of this process has that number
	l.journal.Write(line)
	discardOutput(leader.pid)
	go func() {
		for {
			if p, err := readStat(leader.pid); err != nil || !p.same(leader) || p.state == "Z" {
				closeStops(l.cgroupOf(line.Op.Resource))
				l.journal.Write(journal.Line{End: line.Begin})
				close(o.ended)
				return
			}
			select {
			case <-l.quit:
				return
			case <-time.After(observePause):
			}
		}
	}()
}

// discardOutput reads what an adopted stop prints, or it would block. Its pipes may have other numbers
// by now, but unlike those of a pipeline they are open in both directions; see [withReader].
func discardOutput(pgid int) {
	seen := map[string]bool{}
	for _, p := range family(pgid, func(p *procStat) bool { return p.pgrp == pgid }) {
		links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.pid)) // the pattern is valid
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

// awaitOrphan waits for the adopted stop of a resource, and reports whether it has ended. It
// shares the fate of a stop that waits for it in vain.
func (l *LRM) awaitOrphan(ctx context.Context, op *Op) bool {
	o, ok := l.orphans[op.Resource]
	if !ok {
		return true
	}
	select {
	case <-o.ended:
		return true
	case <-ctx.Done():
	}
	if p, err := readStat(o.leader.pid); err == nil && p.same(o.leader) && op.Name == "stop" {
		killAll(p.pid, "", op.Hide)
	}
	return false
}
