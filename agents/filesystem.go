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

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// filesystem takes a mounted filesystem from this node by force, whether a script
// has mounted it or the built-in agent.
type filesystem struct{}

// unmountWait is how long killed users of a filesystem may take to be gone.
const unmountWait = 500 * time.Millisecond

// Release implements [Releaser]: it kills who uses the filesystem and unmounts
// it. A lazy unmount would not do: its users could go on writing.
func (filesystem) Release(env Env) error {
	name := env.Params["directory"]
	if name == "" {
		name = env.Params["2"] // of class heartbeat: device, directory, fstype
	}
	dir := filepath.Clean(name)
	if !filepath.IsAbs(dir) || dir == "/" {
		return fmt.Errorf("directory=%q is not the mount point of a resource", name)
	}
	// The literal name comes first: resolving links would wait for a server that does not answer.
	if mounted, err := isMounted(dir); err == nil && !mounted {
		if real, err := filepath.EvalSymlinks(dir); err == nil && real != "/" {
			dir = real
		}
	}
	return forceUnmount(&env, dir)
}

// forceUnmount unmounts a directory and what is mounted below it, and kills their users.
func forceUnmount(env *Env, dir string) error {
	deadline := time.Now().Add(unmountWait)
	for flags := 0; ; {
		if mounted, err := isMounted(dir); err != nil || !mounted {
			return err
		}
		below, err := mountsBelow(dir)
		if err != nil || len(below) == 0 {
			return err
		}
		if err = unix.Unmount(below[0], flags); err == nil {
			unmountIdle(below[1:])
			continue
		}
		// EINVAL: the agent's stop was faster.
		if !errors.Is(err, unix.EBUSY) && !errors.Is(err, unix.EINVAL) || time.Now().After(deadline) {
			return fmt.Errorf("unmounting %s: %w", below[0], err)
		}
		killUsers(env, dir, usersOf(dir))
		leave(dir)
		flags = unix.MNT_FORCE // a server that does not answer holds nobody up
		time.Sleep(5 * time.Millisecond)
	}
}

// unmountIdle unmounts some directories up to the first that refuses, without reading the table of mounts for each.
func unmountIdle(dirs []string) {
	for len(dirs) > 0 && unix.Unmount(dirs[0], 0) == nil {
		dirs = dirs[1:]
	}
}

// leave gives up what this process has inherited in a directory: its output and its working directory.
func leave(dir string) {
	in := func(link string) bool {
		target, _ := os.Readlink("/proc/self/" + link) // closed is not in it
		return strings.HasPrefix(target+"/", dir+"/")
	}
	if in("cwd") {
		_ = os.Chdir("/")
	}
	for fd := range 3 {
		if in("fd/" + strconv.Itoa(fd)) {
			if null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0); err == nil {
				_, _ = unix.Dup2(int(null.Fd()), fd), null.Close()
			}
		}
	}
}

// mount is one line of the table of mounts.
type mount struct {
	dir, fstype, source string
	// id and parent number the mounts. device is MAJOR:MINOR, what is that and the directory of
	// it that is mounted, and tags say how mounts propagate.
	id, parent, device, what string
	tags                     []string
}

// eachMount hands over the mounts of this process, the oldest first, until each says no; it asks no server.
func eachMount(each func(mount) bool) error {
	table, err := mountTable("/proc/self")
	for _, m := range table {
		if !each(m) {
			break
		}
	}
	return err
}

// mountTable returns the mounts of the process with this folder of /proc.
func mountTable(proc string) ([]mount, error) {
	mounts, err := procfs.Mounts(proc)
	return asTable(mounts), err
}

func asTable(mounts []procfs.Mount) (table []mount) {
	for _, m := range mounts {
		table = append(table, mount{dir: m.Dir, fstype: m.Type, source: m.Source, id: m.ID, parent: m.Parent, device: m.Device, what: m.Device + m.Root, tags: m.Tags})
	}
	return table
}

// mountedOn returns what is mounted on exactly this directory, the uppermost.
func mountedOn(dir string) (m mount, ok bool, err error) {
	err = eachMount(func(x mount) bool {
		if x.dir == dir {
			m, ok = x, true
		}
		return true
	})
	return m, ok, err
}

// isMounted reports whether something is mounted on exactly this directory.
func isMounted(dir string) (bool, error) {
	_, ok, err := mountedOn(dir)
	return ok, err
}

// user is a process that uses a filesystem.
type user struct {
	pid  int
	name string
}

// usersOf returns the processes, but for this one and the first, that work in the directory, run a
// program of it, or have a file of it open or mapped, also through a copy of its mount.
func usersOf(dir string) []user {
	table, _ := mountTable("/proc/self") // an unreadable table names no copies
	dirs := map[string][]string{namespaceOf("/proc/self").name: append(copiesOf(dir, table, table), dir)}
	return findUsers(func(proc, ns string) bool {
		if _, known := dirs[ns]; !known {
			if theirs, err := mountTable(proc); err == nil {
				dirs[ns] = copiesOf(dir, table, theirs)
			}
		}
		return slices.ContainsFunc(dirs[ns], func(dir string) bool { return uses(proc, dir) })
	})
}

// copiesOf returns where the table of some namespace has the mount of a directory: on the same path, or
// where its unmount propagates to (mount_namespaces(7)), as in a container that has the host's root.
func copiesOf(dir string, own, other []mount) (dirs []string) {
	var original mount
	tags, uppermost := map[string][]string{}, map[string]mount{}
	for _, m := range own {
		if tags[m.id] = m.tags; m.dir == dir {
			original = m
		}
	}
	for _, m := range other {
		tags[m.id], uppermost[m.dir] = m.tags, m
	}
	receives := func(tag string) bool {
		_, group, _ := strings.Cut(tag, ":")
		return slices.Contains(tags[original.parent], "shared:"+group)
	}
	for _, m := range uppermost {
		propagated := m.parent != original.parent && filepath.Base(m.dir) == filepath.Base(dir) && slices.ContainsFunc(tags[m.parent], receives)
		if m.what == original.what && m.id != original.id && (m.dir == dir || propagated) {
			dirs = append(dirs, m.dir)
		}
	}
	return dirs
}

// fileLinks returns the links to the directories, program and open files of a process.
func fileLinks(proc string) []string {
	links := []string{proc + "/cwd", proc + "/root", proc + "/exe"}
	fds, _ := filepath.Glob(proc + "/fd/*")
	threads, _ := filepath.Glob(proc + "/task/*")
	for _, thread := range threads { // those of a file server have working directories of their own
		links = append(links, thread+"/cwd", thread+"/root")
	}
	return append(links, fds...)
}

// uses reports whether the process with this folder of /proc uses the directory.
func uses(proc, dir string) bool {
	below := func(path string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }
	for _, l := range fileLinks(proc) {
		target, err := os.Readlink(l)
		if err == nil && below(strings.TrimSuffix(target, " (deleted)")) {
			return true
		}
	}
	maps, _ := os.ReadFile(proc + "/maps")
	for line := range strings.Lines(string(maps)) {
		if i := strings.IndexByte(line, '/'); i >= 0 && below(strings.TrimSuffix(strings.TrimSpace(line[i:]), " (deleted)")) {
			return true
		}
	}
	return false
}
