package agents

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// partOfStop reports whether a process is in the cgroup of a running stop. Force spares those, because
// the success of a stop is a part of the proof of a release.
func partOfStop(pid int) bool { return cgroup.Of(pid).Operation() == "stop" }

// livePID returns the number of the process PID@START, or 0 if that has ended.
func livePID(identity string) int {
	number, _, _ := strings.Cut(identity, "@")
	pid, _ := strconv.Atoi(number) // there is no process 0
	if p, err := procfs.ReadStat(pid); err != nil || p.Identity() != identity || p.State == "Z" {
		return 0
	}
	return pid
}

// outsideStops returns the users that belong to no running stop. Without cgroup v2 a stop is known by a
// symbolic link ".stop-*" in the run directory, to PID@START of its agent.
func (e *Env) outsideStops(users []user) []user {
	agents := map[int]bool{}
	links, _ := fs.Glob(os.DirFS(e.runDir()), ".stop-*") // the pattern is valid
	for _, link := range links {
		agent, _ := os.Readlink(filepath.Join(e.runDir(), link)) // the next stop may have removed it
		agents[livePID(agent)] = true
	}
	return slices.DeleteFunc(slices.Clone(users), func(u user) bool {
		for pid, depth := u.pid, 0; pid > 1 && depth < 64; depth++ {
			if group, _ := unix.Getpgid(pid); group > 0 && agents[group] { // an agent leads a process group
				return true
			}
			pid = procfs.StatusNumber(pid, "PPid")
		}
		return partOfStop(u.pid)
	})
}
