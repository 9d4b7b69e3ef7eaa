package daemon

import (
	"errors"

	"golang.org/x/sys/unix"
)

// agentDescriptors is how many file descriptors the launch of an agent needs at most.
const agentDescriptors = 12

// outOfDescriptors reports whether this process is too close to its limit to run an agent.
func outOfDescriptors() bool {
	for range agentDescriptors {
		fd, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
		if err != nil {
			return errors.Is(err, unix.EMFILE)
		}
		defer unix.Close(fd)
	}
	return false
}
