package fencing

import (
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// killSession kills an agent and the rest of its session. A helper with a process group of its own,
// as under timeout(1), could otherwise switch off a node that has joined again.
func killSession(agent int) error {
	err := unix.Kill(-agent, unix.SIGKILL)
	for killed, before := map[int]bool{}, -1; len(killed) > before; { // one may have forked during the search
		before = len(killed)
		for _, pid := range procfs.PIDs() {
			if session, _ := unix.Getsid(pid); session == agent && unix.Kill(pid, unix.SIGKILL) == nil {
				killed[pid] = true
			}
		}
	}
	return err
}
