package realtime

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

// Poll sleeps in the kernel until a descriptor is ready, a signal arrives or the time is over.
// Unlike [unix.Ppoll] it gives up its processor at once; otherwise the runtime's monitor thread
// would poll for the first 10 ms of each sleep.
func Poll(fds []unix.PollFd, within time.Duration) error {
	timeout := unix.NsecToTimespec(int64(within))
	if errno := ppoll(unsafe.SliceData(fds), len(fds), &timeout); errno != 0 {
		return errno
	}
	return nil
}

// The stack must not move while the kernel has pointers into it.
//
//go:nosplit
//go:norace
//go:noinline
func ppoll(fds *unix.PollFd, n int, timeout *unix.Timespec) syscall.Errno {
	entersyscallblock()
	_, _, errno := syscall.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(fds)), uintptr(n), uintptr(unsafe.Pointer(timeout)), 0, 0, 0)
	exitsyscall()
	return errno
}

// Close closes a descriptor whose release sleeps in the kernel. Like [Poll] it gives up its processor at once.
//
//go:nosplit
//go:norace
//go:noinline
func Close(fd int) {
	entersyscallblock()
	_, _, _ = syscall.RawSyscall6(unix.SYS_CLOSE, uintptr(fd), 0, 0, 0, 0, 0) // the descriptor is gone in any case
	exitsyscall()
}
