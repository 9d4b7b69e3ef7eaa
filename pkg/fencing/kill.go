package fencing

import (
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// killSession kills an agent and the rest of its session. A helper with a process group of its own,
// as under timeout(1), could otherwise switch off a node that has joined again.
func killSession(agent int) error {
	err := unix.Kill(-agent, unix.SIGKILL)
	for killed, before := map[int]bool{}, -1; len(killed) > before; { // one may have forked during the search
		before = len(killed)
		entries, _ := os.ReadDir("/proc") // without it the process group has to do
		for _, e := range entries {
			pid, _ := strconv.Atoi(e.Name())
			if session, _ := unix.Getsid(pid); pid > 0 && session == agent && unix.Kill(pid, unix.SIGKILL) == nil {
				killed[pid] = true
			}
		}
	}
	return err
}
