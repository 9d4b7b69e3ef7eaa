package link

import (
	"os"
	"strconv"
	"syscall"

	bugst "go.bug.st/serial"
	"golang.org/x/sys/unix"
)

// openSerial opens a line that no child process inherits. The library opens the port and
// a pipe without close-on-exec and does not reveal the descriptors.
func openSerial(device string, baud int) (bugst.Port, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	before := inheritable()
	// Modem lines are left alone: a pty has none.
	port, err := bugst.Open(device, &bugst.Mode{BaudRate: baud, DataBits: 8, Parity: bugst.NoParity, StopBits: bugst.OneStopBit})
	for fd := range inheritable() {
		if !before[fd] {
			unix.CloseOnExec(fd)
		}
	}
	return port, err
}

// inheritable returns the descriptors without close-on-exec.
func inheritable() map[int]bool {
	fds := map[int]bool{}
	entries, _ := os.ReadDir("/proc/self/fd")
	for _, e := range entries {
		fd, _ := strconv.Atoi(e.Name())
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && flags&unix.FD_CLOEXEC == 0 {
			fds[fd] = true
		}
	}
	return fds
}
