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
	users = env.outsideStops(users)
	for _, u := range users {
		env.info("%s uses %s and is killed", u.name, of)
		_ = unix.Kill(u.pid, unix.SIGKILL)
	}
	for end := time.Now().Add(searchTime); slices.ContainsFunc(users, user.runs) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// statusNumber returns a field of a process's status file, or 0 if the process has ended.
func statusNumber(proc, field string) (n int) {
	status, _ := os.ReadFile(proc + "/status")
	_, rest, _ := strings.Cut(string(status), "\n"+field+":")
	_, _ = fmt.Sscan(rest, &n)
	return n
}
