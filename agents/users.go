package agents

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// searchTime is when a search that has found a user leaves out the processes with more than smallTable descriptors.
	searchTime = 50 * time.Millisecond
	smallTable = 256
)

// findUsers chooses among the processes, but for this one and the first, by their folder of /proc and mount namespace.
// A search through all open files can outlast a deadline, so it may return only the first users. Callers repeat it.
func findUsers(choose func(proc, ns string) bool) (out []user) {
	procs, _ := filepath.Glob("/proc/[0-9]*")
	tables := map[string]int{}
	for _, p := range procs {
		tables[p] = statusNumber(p, "FDSize")
	}
	slices.SortStableFunc(procs, func(a, b string) int { return tables[a] - tables[b] })
	enough := time.Now().Add(searchTime)
	for _, p := range procs {
		if tables[p] > smallTable && time.Now().After(enough) && slices.ContainsFunc(out, func(u user) bool { return !partOfStop(u.pid) }) {
			break
		}
		pid, err := strconv.Atoi(filepath.Base(p))
		if err != nil || pid <= 1 || pid == os.Getpid() {
			continue
		}
		ns, err := os.Readlink(p + "/ns/mnt")
		if errors.Is(err, os.ErrNotExist) { // if only its main thread has ended, another shows its files
			if threads, _ := filepath.Glob(p + "/task/*"); len(threads) > 1 {
				p = slices.DeleteFunc(threads, func(t string) bool { return filepath.Base(t) == strconv.Itoa(pid) })[0]
				ns, err = os.Readlink(p + "/ns/mnt")
			}
		}
		if err != nil || !choose(p, ns) {
			continue
		}
		name, _ := os.ReadFile(p + "/comm") // it may have ended
		out = append(out, user{pid, fmt.Sprintf("%s [%d]", strings.TrimSpace(string(name)), pid)})
	}
	return out
}

func (u user) runs() bool { return unix.Kill(u.pid, 0) == nil && !isZombie(u.pid) }

// killUsers spares stops, and gives the rest a moment to end, which saves another search.
func killUsers(env *Env, of string, users []user) {
	users = slices.DeleteFunc(users, func(u user) bool { return partOfStop(u.pid) })
	for _, u := range users {
		env.info("%s uses %s and is killed", u.name, of)
		_ = unix.Kill(u.pid, unix.SIGKILL)
	}
	for end := time.Now().Add(searchTime); slices.ContainsFunc(users, user.runs) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// StopVariable is in the environment of every stop. Force spares such processes and their
// descendants, because the success of a stop is what proves a release.
const StopVariable = "QUORATE_STOP=1"

// StopID begins an entry of the environment that differs for each stop. What a stop leaves behind keeps
// its environment, but is no longer spared.
const StopID = "QUORATE_STOP_ID="

func partOfStop(pid int) bool {
	id := ""
	for depth := 0; pid > 1 && depth < 64; depth++ {
		proc := "/proc/" + strconv.Itoa(pid)
		if env := environOf(proc); slices.Contains(env, StopVariable) {
			i := slices.IndexFunc(env, func(entry string) bool { return strings.HasPrefix(entry, StopID) })
			if group, _ := unix.Getpgid(pid); i < 0 || mayBeAgent(group) { // an earlier version sets no id
				return true
			}
			id = env[i]
		}
		pid = statusNumber(proc, "PPid")
	}
	if id == "" {
		return false
	}
	procs, _ := filepath.Glob("/proc/[0-9]*")
	return slices.ContainsFunc(procs, func(proc string) bool {
		pid, _ := strconv.Atoi(filepath.Base(proc)) // folders of /proc are numbers
		return mayBeAgent(pid) && slices.Contains(environOf(proc), id)
	})
}

// mayBeAgent reports whether a process runs and leads a process group but no session, as an agent does and no daemon.
func mayBeAgent(pid int) bool {
	group, _ := unix.Getpgid(pid) // it may have ended
	session, _ := unix.Getsid(pid)
	return pid > 0 && group == pid && session != pid && !isZombie(pid)
}

func environOf(proc string) []string {
	env, _ := os.ReadFile(proc + "/environ") // it may have ended
	return strings.Split(string(env), "\x00")
}

// statusNumber returns a field of a process's status file, or 0 if the process has ended.
func statusNumber(proc, field string) (n int) {
	status, _ := os.ReadFile(proc + "/status")
	_, rest, _ := strings.Cut(string(status), "\n"+field+":")
	_, _ = fmt.Sscan(rest, &n)
	return n
}
