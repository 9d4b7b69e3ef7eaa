package cgroup

import (
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// hierarchy is a mount of cgroup v2: its directory, and the path of the group that it shows.
type hierarchy struct{ mount, root string }

var mounted = sync.OnceValue(func() hierarchy {
	mounts, _ := procfs.Mounts("/proc/self") // unreadable is as without cgroup v2
	return findHierarchy(mounts)
})

// findHierarchy allows for a later mount that hides an earlier one.
func findHierarchy(mounts []procfs.Mount) (h hierarchy) {
	for _, m := range mounts {
		if strings.HasPrefix(h.mount+"/", m.Dir+"/") {
			h = hierarchy{}
		}
		if h.mount == "" && m.Type == "cgroup2" {
			h = hierarchy{mount: m.Dir, root: m.Root}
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
func Of(pid int) Group { return At(unifiedPath(procfs.Read(pid, "cgroup"))) }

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
