package cadence

import (
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestChecksShareTheirMoments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		time.Sleep(300 * time.Millisecond)
		slow := timeOf(Next(2 * time.Second))
		time.Sleep(1100 * time.Millisecond)
		if a, b := <-timeOf(Next(time.Second)), <-slow; !a.Equal(b) || a.Sub(start) != 2*time.Second {
			t.Errorf("checks after %v and %v", a.Sub(start), b.Sub(start))
		}
		if d := Until(time.Second); d != time.Second {
			t.Errorf("right after a check, the next is due in %v", d)
		}
	})
}

// timeOf tells when c is closed.
func timeOf(c <-chan struct{}) <-chan time.Time {
	at := make(chan time.Time, 1)
	go func() { <-c; at <- time.Now() }()
	return at
}

func hasCome(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func startSchedule(t *testing.T, slack time.Duration) *schedule {
	s, err := newSchedule(slack)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.timer.Close)
	go s.run()
	return s
}

func TestPulseReleasesWhatIsDue(t *testing.T) {
	s, due := startSchedule(t, time.Hour), time.Now().Add(time.Hour)
	later, first, same := s.at(due.Add(time.Second)), s.at(due), s.at(due.Add(together/4))
	if first != same {
		t.Error("two readings of one moment have a channel each")
	}
	if s.release(due.Add(-1)); hasCome(first) {
		t.Error("a check was released early")
	}
	if s.release(due.Add(together)); !hasCome(first) || hasCome(later) {
		t.Errorf("released: the one that is due %v, the later one %v", hasCome(first), hasCome(later))
	}
}

func TestChecksComeWithoutAPulse(t *testing.T) {
	s, now := startSchedule(t, time.Millisecond), time.Now()
	s.at(now.Add(time.Hour))
	second, first := s.at(now.Add(20*time.Millisecond)), s.at(now.Add(5*time.Millisecond))
	<-first
	<-second
}

func startTimer(t *testing.T) *Timer {
	timer, err := newKernelTimer()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(timer.Close)
	return timer
}

// Each round resets the timer near an expiry, which must neither come through nor hide the next one.
func TestTimerFiresAndNeverEarly(t *testing.T) {
	timer := startTimer(t)
	for i := range 200 {
		timer.Reset(time.Duration(i%5) * 100 * time.Microsecond)
		time.Sleep(time.Duration(i%3) * 150 * time.Microsecond) // only varies where the reset meets the expiry; any length must pass
		d := time.Duration(i%7-1) * 100 * time.Microsecond
		due := time.Now().Add(d)
		timer.Reset(d)
		if at := <-timer.C; at.Before(due) {
			t.Fatalf("round %d: %v early", i, due.Sub(at))
		}
	}
}

func TestTimerIsBroughtForward(t *testing.T) {
	timer := startTimer(t)
	timer.Reset(0)
	if timer.Reset(math.MaxInt64); len(timer.C) > 0 {
		t.Error("an earlier expiry has survived")
	}
	timer.Reset(time.Millisecond)
	<-timer.C
}
