package ccm

import (
	"fmt"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/realtime"
)

// alarm is how the beater waits.
type alarm interface {
	// enter is called once by the goroutine that will wait.
	enter()
	// set makes the alarm go off after the time, in nanoseconds, and no longer when it was to.
	// It does not wake the goroutine that waits.
	set(ns int64)
	// wait returns when the alarm goes off, or sooner.
	wait()
}

// threadAlarm waits in the kernel on a thread of its own, so that its end does
// not depend on another thread that looks after timers.
type threadAlarm struct{ fd int }

func newThreadAlarm() (*threadAlarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_BOOTTIME, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("timerfd: %w", err)
	}
	return &threadAlarm{fd: fd}, nil
}

// enter keeps the thread.
func (a *threadAlarm) enter() { runtime.LockOSThread() }

func (a *threadAlarm) set(ns int64) {
	// It fails only for a closed descriptor or a negative time. Zero would turn the timer off.
	_ = unix.TimerfdSettime(a.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(max(ns, 1))}, nil)
}

// wait leaves the descriptor readable until the next set.
func (a *threadAlarm) wait() {
	_ = realtime.Poll([]unix.PollFd{{Fd: int32(a.fd), Events: unix.POLLIN}}, time.Hour) // the caller looks at the time
}

func (a *threadAlarm) close() { unix.Close(a.fd) }

// timerAlarm waits by a timer, which tests can make virtual.
type timerAlarm struct{ timer *time.Timer }

func newTimerAlarm() *timerAlarm { return &timerAlarm{time.NewTimer(time.Hour)} }

func (a *timerAlarm) enter()       {}
func (a *timerAlarm) set(ns int64) { a.timer.Reset(time.Duration(ns)) }
func (a *timerAlarm) wait()        { <-a.timer.C }
