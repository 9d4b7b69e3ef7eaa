package script

import "golang.org/x/sys/unix"

// syslogSocket is where logger(1), and so Debian's agents, send their messages.
const syslogSocket = "/dev/log"

// isFull reports whether a message to a datagram socket would have to wait for its reader.
func isFull(socket string) bool {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	if unix.Connect(fd, &unix.SockaddrUnix{Name: socket}) != nil {
		return false // a message would fail at once too
	}
	ready, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0)
	return err == nil && ready == 0
}
