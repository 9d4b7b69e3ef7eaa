// Package rawsys makes the system calls of the heartbeat path without waking the Go
// runtime's monitor thread more than needed.
//
// After an ordinary system call the monitor polls, at first every 20 µs, until no thread
// holds a processor. At short timers that polling costs more than the heartbeats.
package rawsys

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ClockGettime reads a clock.
func ClockGettime(clock int32, ts *unix.Timespec) error {
	if _, _, errno := syscall.RawSyscall(unix.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(ts)), 0); errno != 0 {
		return errno
	}
	return nil
}
