package agents

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// StopVariable is in the environment of every stop. Force spares such processes and their
// descendants, because the success of a stop is what proves a release.
const StopVariable = "QUORATE_STOP=1"

// StopRecord begins the entry of a stop's environment that names a symbolic link ".stop-*" in the run directory,
// to PID@START of the agent's process. When that has ended, what it has left behind is no longer spared.
const StopRecord = "QUORATE_STOP_RECORD="

func partOfStop(pid int) bool {
	for depth := 0; pid > 1 && depth < 64; depth++ {
		proc := "/proc/" + strconv.Itoa(pid)
		text, _ := os.ReadFile(proc + "/environ") // it may have ended
		if env := strings.Split(string(text), "\x00"); slices.Contains(env, StopVariable) && !slices.ContainsFunc(env, namesEndedStop) {
			return true
		}
		pid = statusNumber(proc, "PPid")
	}
	return false
}

func namesEndedStop(entry string) bool {
	link, ok := strings.CutPrefix(entry, StopRecord)
	if !ok {
		return false
	}
	agent, err := os.Readlink(link) // it is missing while the agent is being started
	return err == nil && livePID(agent) == 0
}

// livePID returns the number of the process PID@START, or 0 if that has ended.
func livePID(identity string) int {
	const startField = 19
	number, start, _ := strings.Cut(identity, "@")
	pid, _ := strconv.Atoi(number)                                 // there is no process 0
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat") // it may have ended
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) <= startField || fields[startField] != start || isZombie(pid) {
		return 0
	}
	return pid
}

// outsideStops returns the users that belong to no running stop. The records also tell one that has replaced its environment.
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
			pid = statusNumber("/proc/"+strconv.Itoa(pid), "PPid")
		}
		return partOfStop(u.pid)
	})
}
