package lrm

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// sampledFiles bounds the descriptors that are read of one process, which may have hundreds of thousands.
const sampledFiles = 512

// openFiles is a quick survey of the paths that processes use. It proves nothing, because it leaves some
// out. The stops of all file systems share it: a search for each could outlast their deadline.
type openFiles struct {
	mu    sync.Mutex
	taken time.Time
	paths map[int][]string
}

// usersOf returns processes that use something at or below one of some directories.
func (f *openFiles) usersOf(dirs []string) (pids []int) {
	if len(dirs) == 0 {
		return nil
	}
	asked := time.Now()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.taken.Before(asked) {
		f.taken, f.paths = time.Now(), map[int][]string{}
		procs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
		for _, proc := range procs {
			if pid, err := strconv.Atoi(filepath.Base(proc)); err == nil {
				f.paths[pid] = pathsOf(proc)
			}
		}
	}
	inside := func(path string) bool {
		return slices.ContainsFunc(dirs, func(dir string) bool {
			rest, ok := strings.CutPrefix(path, dir)
			return ok && (rest == "" || rest[0] == '/')
		})
	}
	for pid, paths := range f.paths {
		if slices.ContainsFunc(paths, inside) {
			pids = append(pids, pid)
		}
	}
	return pids
}

func pathsOf(proc string) (paths []string) {
	links := []string{"cwd", "root", "exe"}
	if dir, err := os.Open(proc + "/fd"); err == nil {
		fds, _ := dir.Readdirnames(sampledFiles) // it may have ended
		_ = dir.Close()
		for _, fd := range fds {
			links = append(links, "fd/"+fd)
		}
	}
	for _, link := range links {
		if path, _ := os.Readlink(proc + "/" + link); filepath.IsAbs(path) {
			paths = append(paths, path)
		}
	}
	return paths
}
