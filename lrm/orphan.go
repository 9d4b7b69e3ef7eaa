package lrm

import (
	"context"
	"time"
)

// orphanStop is a stop that an earlier daemon began and that is still running. Killing it would
// leave no way to prove the release, so the next operation on its resource waits for it.
type orphanStop struct {
	leader procStat
	ended  chan struct{}
}

// adoptStop keeps a stop in the journal until it has ended.
func (l *LRM) adoptStop(line journalLine, leader procStat) {
	o := orphanStop{leader, make(chan struct{})}
	l.orphans[line.Op.Resource] = o
	line.Begin = -leader.pid // no call of this process has that number
	l.journal.write(line)
	go func() {
		for {
			if p, err := readStat(leader.pid); err != nil || !p.same(leader) || p.state == "Z" {
				l.journal.write(journalLine{End: line.Begin})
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
		killAll(p.pid, &cgroup{}, nil, op.hide)
	}
	return false
}
