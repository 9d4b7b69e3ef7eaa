package cadence

import (
	"os"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Timer is a [time.Timer] for loops that put their deadline off again and again.
//
// A timer of the runtime wakes the process at a deadline that was put off, and with it the monitor
// thread, which then polls every 20 µs for up to a millisecond. After [Enable], a Timer is a timerfd,
// which does neither. It reaches its goroutine through the network poller, as a packet does: up
// to 10 ms later while all processors are busy.
type Timer struct {
	C <-chan time.Time

	// plain is used in place of the rest before Enable, or for lack of a descriptor.
	plain *time.Timer

	file *os.File
	c    chan time.Time
	mu   sync.Mutex
	fd   int       // of file, -1 after Close
	at   time.Time // when the kernel's timer expires, zero if nothing is to be sent
}

// precision is how late a Timer may be set, so that setting the same deadline again needs no system call.
const precision = 200 * time.Microsecond

// NewTimer returns a timer that fires at once. It must be closed.
func NewTimer() *Timer {
	if shared.Load() != nil {
		if t, err := newKernelTimer(); err == nil {
			t.Reset(0)
			return t
		}
	}
	plain := time.NewTimer(0)
	return &Timer{C: plain.C, plain: plain}
}

// newKernelTimer returns a timer that is not set.
func newKernelTimer() (*Timer, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return nil, os.NewSyscallError("timerfd_create", err)
	}
	c := make(chan time.Time, 1)
	t := &Timer{C: c, c: c, fd: fd, file: os.NewFile(uintptr(fd), "timer")}
	raw, err := t.file.SyscallConn()
	if err == nil {
		err = t.file.SetReadDeadline(time.Time{}) // fails if the poller has not taken the descriptor
	}
	if err != nil {
		t.file.Close()
		return nil, err
	}
	// Each expiry is an edge for the poller, so nothing has to be read. Close ends the wait.
	go raw.Read(func(uintptr) bool { t.expire(); return false })
	return t, nil
}

// expire ignores an expiry that Reset has overtaken.
func (t *Timer) expire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := time.Now(); !t.at.IsZero() && !now.Before(t.at) {
		t.at = time.Time{}
		t.c <- now // Reset has emptied it
	}
}

// Reset makes the timer fire after d, and not before: an earlier expiry that was not received is dropped.
func (t *Timer) Reset(d time.Duration) {
	if t.plain != nil {
		t.plain.Reset(d)
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	select {
	case <-t.c:
	default:
	}
	now := time.Now()
	switch late := t.at.Sub(now.Add(d)); {
	case t.fd < 0:
	case d <= 0:
		t.at = time.Time{}
		t.c <- now
	case t.at.IsZero() || late < 0 || late > precision:
		d = max(d, d+precision/2) // the sum may overflow
		t.at = now.Add(d)
		// An ordinary system call would wake the monitor thread. This one cannot block or fail.
		spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(min(d, longest)))}
		_, _, _ = unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(t.fd), 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
	}
}

// longest fits the seconds of a 32-bit timespec.
const longest = (1<<31 - 1) * time.Second

// Close stops the timer for good.
func (t *Timer) Close() {
	if t.plain != nil {
		t.plain.Stop()
		return
	}
	t.mu.Lock()
	t.fd, t.at = -1, time.Time{}
	t.mu.Unlock()
	t.file.Close()
}
