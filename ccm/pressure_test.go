package ccm

import (
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// TestBeatsUnderPressure: with its process in the real-time class the beater is in
// time while all processors of the program compute and collect garbage, and the
// runner does not say a word.
func TestBeatsUnderPressure(t *testing.T) {
	timing, err := agree.NewTiming(agree.TimingOptions{Keepalive: 75 * time.Millisecond, Deadtime: 300 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	// With one processor the runtime lets each of those who compute have their 10 ms first.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(max(2, runtime.GOMAXPROCS(0))))
	refused := realtime.Enter(1)
	if refused == nil {
		defer realtime.Enter(0)
	}
	// Other programs of the real-time class may have the processors just then: that
	// the beater can be in time is shown by one run out of three.
	var s BeatStats
	for try := range 3 {
		s = beatUnderPressure(t, timing)
		t.Logf("%+v", s)
		if s.Late <= s.Sent/2 || refused != nil || try == 2 {
			break
		}
	}
	if refused != nil {
		t.Skipf("SKIPPED: lateness is only bounded in the real-time class, which is forbidden here: %v", refused)
	}
	if s.Class != "real-time (SCHED_RR 1)" {
		t.Error(s.Class)
	}
	// The runtime still has to find it a processor.
	if s.Late > s.Sent/2 {
		t.Errorf("%d of %d beats were late, the worst by %v", s.Late, s.Sent, s.Worst)
	}
}

// beatUnderPressure beats for a while beside goroutines that compute.
func beatUnderPressure(t *testing.T, timing agree.Timing) BeatStats {
	t.Helper()
	a, err := newThreadAlarm()
	if err != nil {
		t.Fatal(err)
	}
	defer a.close()
	var sent atomic.Int64
	b := newBeater(1, timing, a, Boottime, func([]byte) { sent.Add(1) }, nil, slog.New(slog.DiscardHandler))
	b.vouch(&agree.Beat{Row: []string{"a", "b"}, Disk: "x"})
	stop := make(chan struct{})
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			keep := make([][]byte, 200)
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
					keep[i%len(keep)] = make([]byte, 10000+i%1000)
				}
			}
		})
	}
	b.start()
	done := time.After(900 * time.Millisecond) // within patience
	<-done
	close(stop)
	wg.Wait()
	b.stop()
	s := b.stats()
	if s.Withheld > 0 || int64(s.Sent) != sent.Load() || s.Sent < 5 {
		t.Errorf("%+v", s)
	}
	return s
}
