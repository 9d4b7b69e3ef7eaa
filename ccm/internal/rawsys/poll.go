// Package rawsys makes the system calls of the heartbeat path without waking the Go
// runtime's monitor thread more than needed.
//
// After an ordinary system call the monitor polls, at first every 20 µs, until no thread
// holds a processor; one that sleeps in the kernel keeps its processor for 10 ms. At short
// timers that polling costs more than the heartbeats.
package rawsys

import (
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The runtime keeps these two available to other packages: see go.dev/issue/67401.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

// Readable sleeps in the kernel until a descriptor is readable, a signal arrives or the
// time is over. It gives up its processor at once.
func Readable(fd int, within time.Duration) bool {
	poll, timeout := unix.PollFd{Fd: int32(fd), Events: unix.POLLIN}, unix.NsecToTimespec(int64(within))
	ppoll(&poll, &timeout)
	return poll.Revents != 0
}

// The stack must not move while the kernel has pointers into it.
//
//go:nosplit
//go:norace
//go:noinline
func ppoll(poll *unix.PollFd, timeout *unix.Timespec) {
	entersyscallblock()
	syscall.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(poll)), 1, uintptr(unsafe.Pointer(timeout)), 0, 0, 0)
	exitsyscall()
}

// ClockGettime reads a clock.
func ClockGettime(clock int32, ts *unix.Timespec) error {
	if _, _, errno := syscall.RawSyscall(unix.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(ts)), 0); errno != 0 {
		return errno
	}
	return nil
}
