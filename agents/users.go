package agents

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

const (
	// searchTime is when a search that has found a user leaves out the processes with more than smallTable descriptors.
	searchTime = 50 * time.Millisecond
	smallTable = 256
)

// findUsers chooses among the processes, but for this one and the first, by their folder of /proc and mount namespace.
// A search through all open files can outlast a deadline, so it may return only the first users. Callers repeat it.
func findUsers(choose func(proc, ns string) bool) (out []user) {
	pids, tables := procfs.PIDs(), map[int]int{}
	for _, pid := range pids {
		tables[pid] = procfs.StatusNumber(pid, "FDSize")
	}
	slices.SortStableFunc(pids, func(a, b int) int { return tables[a] - tables[b] })
	enough := time.Now().Add(searchTime)
	for _, pid := range pids {
		if tables[pid] > smallTable && time.Now().After(enough) && slices.ContainsFunc(out, func(u user) bool { return !partOfStop(u.pid) }) {
			break
		}
		if pid <= 1 || pid == os.Getpid() {
			continue
		}
		p := procfs.Dir(pid)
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
		out = append(out, user{pid, fmt.Sprintf("%s [%d]", procfs.Name(pid), pid)})
	}
	return out
}

func (u user) runs() bool { return unix.Kill(u.pid, 0) == nil && !procfs.Ended(u.pid) }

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
