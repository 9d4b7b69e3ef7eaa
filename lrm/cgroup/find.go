package cgroup

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
)

// hierarchy is a mount of cgroup v2: its directory, and the path of the group that it shows.
type hierarchy struct{ mount, root string }

var mounted = sync.OnceValue(func() hierarchy {
	text, _ := os.ReadFile("/proc/self/mountinfo") // unreadable is as without cgroup v2
	return findHierarchy(string(text))
})

// findHierarchy reads the text of /proc/self/mountinfo. A later mount may hide an earlier one.
func findHierarchy(mountinfo string) (h hierarchy) {
	for line := range strings.Lines(mountinfo) {
		head, tail, _ := strings.Cut(line, " - ")
		fields := strings.Fields(head)
		if len(fields) <= 4 {
			continue
		}
		if strings.HasPrefix(h.mount+"/", fields[4]+"/") {
			h = hierarchy{}
		}
		if h.mount == "" && strings.HasPrefix(tail, "cgroup2 ") {
			h = hierarchy{mount: fields[4], root: fields[3]}
		}
	}
	return h
}

func (h hierarchy) at(path string) Group {
	below, ok := strings.CutPrefix(path+"/", strings.TrimSuffix(h.root, "/")+"/")
	if !ok || h.mount == "" || path == "" || strings.HasPrefix(below, "../") {
		return ""
	}
	return Group(filepath.Join(h.mount, below))
}

// At returns the group with a path as /proc/PID/cgroup and systemd give it, or "" if no mount shows it.
func At(path string) Group { return mounted().at(path) }

// Of returns the group of a process, or "".
func Of(pid int) Group {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cgroup") // it may have ended
	return At(unifiedPath(string(text)))
}

// Own returns the group of this process, or "".
func Own() Group {
	text, _ := os.ReadFile("/proc/self/cgroup") // unreadable is as without cgroup v2
	return At(unifiedPath(string(text)))
}

// unifiedPath reads the text of /proc/PID/cgroup.
func unifiedPath(text string) string {
	_, rest, _ := strings.Cut("\n"+text, "\n0::")
	path, _, _ := strings.Cut(rest, "\n")
	return path
}
