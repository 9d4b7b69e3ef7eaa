package ccm

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// beater sends the beats of this node, each with the time at which it leaves. As a
// rule it does so when the runner gives it one. When the runner is busy with a large
// state, or waits for the disk, a thread of the beater's own stands in.
//
// It only repeats what the runner has said, and only as long as the runner is
// alive: a beat was true when the runner vouched for it, and one that nobody has
// vouched for within patience is not sent any more. So a node whose runner hangs,
// or whose stalled disk holds up a new view, falls silent and is dead to the
// others one deadtime later.
type beater struct {
	send     func([]byte)
	clock    func() int64
	cluster  uint64
	period   int64
	patience int64
	alarm    alarm
	stages   *Lateness
	log      *slog.Logger

	// mu is held only to send, which never waits.
	mu sync.Mutex
	// said is the heartbeat that the runner gave last, at vouchedAt; routineAt is when it last gave one without news.
	said                 *agree.Beat
	vouchedAt, routineAt int64
	// last is the time in the latest heartbeat, and due that of the next.
	last, due    int64
	silent, quit bool
	// pause is [BeatStats.Pause], and pauseAt its time.
	pause, pauseAt int64
	buf            []byte

	done chan struct{}
	// late is set when a beat left too late, and taken by the runner.
	late atomic.Bool

	sent, lateBeats, withheld atomic.Uint64
	worst                     atomic.Int64
}

// BeatStats tells how well this node beats.
type BeatStats struct {
	// Period is the time between two beats.
	Period time.Duration
	// Sent counts all beats; Late those that left more than half a period after
	// they were due; Withheld those that were not sent because this node's own
	// membership layer, or its disk, had not answered for too long.
	Sent, Late, Withheld uint64
	// Worst is the longest time a beat left after it was due.
	Worst time.Duration
	// Pause is how late a heartbeat was PauseAge ago. It gives way to a longer one, or after a day to the next.
	Pause, PauseAge time.Duration
	// Stages tell how late what concerns beats and leases was, step by step.
	Stages []StageLateness
	// Class is the scheduling class of this process, for users.
	Class string
}

// beatPatience is how long a beat may be repeated without the runner: long
// enough for a slow disk, and no shorter than deadtime, so that the others see
// one outage of this node and not two.
func beatPatience(t agree.Timing) time.Duration { return max(t.Deadtime, time.Second) }

func newBeater(cluster uint64, t agree.Timing, a alarm, clock func() int64, send func([]byte), late *Lateness, log *slog.Logger) *beater {
	return &beater{send: send, clock: clock, cluster: cluster, period: int64(t.Beat), patience: int64(beatPatience(t)),
		alarm: a, stages: late, log: log, done: make(chan struct{})}
}

// vouch gives the beater what to repeat from now on, and sends it. Only the runner calls it.
func (b *beater) vouch(beat *agree.Beat) {
	b.mu.Lock()
	defer b.mu.Unlock()
	first, now := b.said == nil, b.clock()
	// After a slow write the runner hands over the heartbeats of all the periods that it took.
	backlog := !first && beat.Routine && now-b.routineAt < b.period/4
	if beat.Routine {
		b.routineAt = now
	}
	said := *beat
	b.said, b.vouchedAt = &said, now
	if b.quit || backlog {
		return
	}
	if first {
		b.due = now
	}
	b.next(now)
	b.alarm.set(b.period + b.grace())
}

// grace is how long the thread lets the runner send a heartbeat that is due. Waking the thread for
// each would cost more than the heartbeat. It is half the time that an acknowledgement may take, at most.
func (b *beater) grace() int64 { return min(b.period/8, int64(10*time.Millisecond)) }

// start begins to beat.
func (b *beater) start() {
	go func() {
		defer close(b.done)
		b.alarm.enter()
		for b.alarm.wait(); b.standIn(); b.alarm.wait() {
		}
	}()
}

// stop ends the beats. None is sent after it returns.
func (b *beater) stop() {
	b.mu.Lock()
	if !b.quit {
		b.quit = true
		b.alarm.set(0)
	}
	b.mu.Unlock()
	<-b.done
}

// standIn sends the heartbeat that the runner has missed, and reports whether to go on.
func (b *beater) standIn() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch now := b.clock(); {
	case b.quit:
		return false
	case b.said == nil:
		b.alarm.set(b.period)
	case now < b.due:
		b.alarm.set(b.due - now + b.grace())
	default:
		b.next(now)
		b.alarm.set(b.due - b.clock())
	}
	return true
}

// next sends a heartbeat, unless the runner hangs. The one after it is due in a period.
func (b *beater) next(now int64) {
	b.measure(now, now-b.due)
	b.stages.Note(StageBeat, now, now-b.due)
	b.due = now + b.period
	if waited := now - b.vouchedAt; waited > b.patience+b.grace() {
		b.withheld.Add(1)
		if !b.silent {
			b.silent = true
			b.tell("this node is silent from now on: its membership layer, or its disk, has not answered for %v", time.Duration(waited))
		}
		return
	}
	if b.silent {
		b.silent = false
		b.tell("this node beats again")
	}
	// Two beats never carry the same time, or the second would be taken for
	// the first.
	b.last = max(now, b.last+1)
	b.said.Sent = b.last
	b.buf = agree.Append(b.buf[:0], b.cluster, b.said)
	b.send(b.buf)
	b.sent.Add(1)
}

// measure notes how late a beat is.
func (b *beater) measure(now, late int64) {
	if late >= b.pause || now-b.pauseAt > int64(24*time.Hour) {
		b.pause, b.pauseAt = max(late, 0), now
	}
	if late > b.worst.Load() {
		b.worst.Store(late)
	}
	if late > b.period/2 {
		b.lateBeats.Add(1)
		b.late.Store(true)
	}
}

// tell writes to the log, which may block, on a goroutine of its own.
func (b *beater) tell(format string, args ...any) {
	go b.log.Warn(fmt.Sprintf(format, args...))
}

func (b *beater) stats() BeatStats {
	b.mu.Lock()
	pause, age := b.pause, b.clock()-b.pauseAt
	b.mu.Unlock()
	return BeatStats{Pause: time.Duration(pause), PauseAge: time.Duration(age), Period: time.Duration(b.period), Sent: b.sent.Load(), Late: b.lateBeats.Load(), Withheld: b.withheld.Load(),
		Worst: time.Duration(b.worst.Load()), Class: realtime.Class(), Stages: b.stages.All(b.clock())}
}
