package daemon

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

// valve is a writer that can be shut.
type valve struct {
	open chan struct{}
	b    bytes.Buffer
}

func (v *valve) Write(p []byte) (int, error) {
	<-v.open
	return v.b.Write(p)
}

// TestBlockedLog: nobody waits for a log that nobody reads; later all that fits
// is there, in order, and what was lost is told.
func TestBlockedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &valve{open: make(chan struct{})}
		q := bounded.NewLogQueue(v)
		log := NewLogger(q, slog.LevelInfo)
		const lines = 40000
		for i := range lines {
			log.Info(fmt.Sprintf("line %d of a log that nobody reads", i))
		}
		begin := time.Now()
		v2 := &valve{open: make(chan struct{})}
		q2 := bounded.NewLogQueue(v2)
		q2.Write([]byte("never taken\n"))
		q2.Close(time.Second)
		if d := time.Since(begin); d != time.Second {
			t.Errorf("closing a blocked log took %v, want a second", d)
		}
		begin = time.Now()
		q.Flush(time.Second)
		if d := time.Since(begin); d != time.Second {
			t.Errorf("a blocked log holds up the end for %v, want a second", d)
		}
		close(v.open)
		synctest.Wait()
		log.Info("the end")
		q.Flush(time.Second)
		if !strings.HasSuffix(v.b.String(), "the end\n") {
			t.Error("what was logged last is lost with the process")
		}
		q.Close(time.Second)
		text := v.b.String()
		n := strings.Count(text, " of a log that nobody reads")
		var lost int
		if _, rest, found := strings.Cut(text, "heartbeat: "); !found || n >= lines {
			t.Fatalf("nothing is lost: %d lines", n)
		} else if _, err := fmt.Sscanf(rest, "%d lines of the log are lost", &lost); err != nil || n+lost != lines {
			t.Errorf("%d lines are there and %d lost, of %d: %v", n, lost, lines, err)
		}
		if !strings.HasSuffix(text, "the end\n") {
			t.Error("the end is missing")
		}
		close(v2.open) // lets its goroutine end
	})
}
