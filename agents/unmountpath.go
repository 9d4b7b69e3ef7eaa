package agents

import (
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

// unmountPath is umount2(2) for a path of any length. The kernel lists mount points that are
// too long for it to accept, so those are reached through a descriptor of a directory on the way.
func unmountPath(dir string, flags int) error {
	if len(dir) < unix.PathMax {
		return unix.Unmount(dir, flags)
	}
	split := strings.LastIndexByte(dir[:unix.PathMax], '/')
	if split < unix.PathMax/2 {
		return unix.ENAMETOOLONG
	}
	fd, err := unix.Open(dir[:split], unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return unmountPath(fmt.Sprintf("/proc/self/fd/%d%s", fd, dir[split:]), flags)
}
