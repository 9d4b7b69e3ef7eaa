package bounded

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// OutliveLogReader keeps the process running when the reader of its standard error has ended.
// Ignoring the signal would do that too, but the programs that it starts would inherit it.
func OutliveLogReader() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }

// maxLogQueue is how many bytes of log wait for whoever takes them.
const maxLogQueue = 1 << 20

// LogQueue lets nobody wait for the log: a terminal that is stopped or a disk
// that does not answer must not stop the daemon. What does not fit is counted
// and told.
type LogQueue struct {
	w io.Writer

	mu      sync.Mutex
	changed *sync.Cond
	waiting []byte
	lost    int // lines
	writing bool
	closed  bool
}

// NewLogQueue returns a queue in front of w.
func NewLogQueue(w io.Writer) *LogQueue {
	q := &LogQueue{w: w}
	q.changed = sync.NewCond(&q.mu)
	go q.run()
	return q
}

// Write implements io.Writer for whole lines. It never waits.
func (q *LogQueue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.closed || len(q.waiting)+len(line) > maxLogQueue:
		q.lost++
	default:
		q.waiting = append(q.waiting, line...)
		q.changed.Broadcast()
	}
	return len(line), nil
}

func (q *LogQueue) run() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for {
		for len(q.waiting) == 0 && !q.closed {
			q.changed.Wait()
		}
		if len(q.waiting) == 0 {
			return
		}
		b := q.waiting
		if q.lost > 0 {
			b = fmt.Appendf(b, "heartbeat: %d lines of the log are lost: nobody took them in time\n", q.lost)
		}
		q.waiting, q.lost, q.writing = nil, 0, true
		q.mu.Unlock()
		q.w.Write(b)
		q.mu.Lock()
		q.writing = false
		q.changed.Broadcast()
	}
}

// Close ends the queue when all is written, or when the time is over.
func (q *LogQueue) Close(within time.Duration) {
	q.mu.Lock()
	q.closed = true
	q.changed.Broadcast()
	q.mu.Unlock()
	q.Flush(within)
}

// Flush waits until all is written, or until the time is over: what waits is lost with
// the process.
func (q *LogQueue) Flush(within time.Duration) {
	over := false
	t := time.AfterFunc(within, func() {
		q.mu.Lock()
		over = true
		q.changed.Broadcast()
		q.mu.Unlock()
	})
	defer t.Stop()
	q.mu.Lock()
	defer q.mu.Unlock()
	for (len(q.waiting) > 0 || q.writing) && !over {
		q.changed.Wait()
	}
}

// Behind reports whether some lines have not been written yet.
func (q *LogQueue) Behind() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting) > 0 || q.writing
}
