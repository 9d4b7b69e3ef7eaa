package agents

import (
	"bufio"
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
		if err = unmountPath(below[0], flags); err == nil {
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
	for len(dirs) > 0 && unmountPath(dirs[0], 0) == nil {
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
	// id and parent number the mounts. what is the device and the directory of it that is
	// mounted, and tags say how mounts propagate.
	id, parent, what string
	tags             []string
}

// eachMount hands over the mounts of this process (proc_pid_mountinfo(5)), the
// oldest first, until each says no; it asks no server.
func eachMount(each func(mount) bool) error { return eachMountOf("/proc/self", each) }

// eachMountOf is eachMount for the process with this folder of /proc.
func eachMountOf(proc string, each func(mount) bool) error {
	f, err := os.Open(proc + "/mountinfo")
	if err != nil {
		return err
	}
	defer f.Close()
	sc := bufio.NewScanner(f)
	sc.Buffer(nil, 1<<20)
	for sc.Scan() {
		left, right, _ := strings.Cut(sc.Text(), " - ")
		// The kernel does not escape other white space, such as a no-break space.
		l, r := strings.Split(left, " "), strings.Split(right, " ")
		if len(l) < 5 || len(r) < 2 {
			continue
		}
		if !each(mount{dir: unescapeMount(l[4]), fstype: r[0], source: unescapeMount(r[1]),
			id: l[0], parent: l[1], what: l[2] + l[3], tags: l[min(6, len(l)):]}) {
			return nil
		}
	}
	return sc.Err()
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

// unescapeMount undoes the octal escapes of blanks and backslashes.
func unescapeMount(s string) string {
	if !strings.Contains(s, `\`) {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '\\' && i+3 < len(s) {
			if n, err := strconv.ParseUint(s[i+1:i+4], 8, 8); err == nil {
				b.WriteByte(byte(n))
				i += 3
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return b.String()
}

// user is a process that uses a filesystem.
type user struct {
	pid  int
	name string
}

// usersOf returns the processes, but for this one and the first, that work in the directory, run a
// program of it, or have a file of it open or mapped. One in another mount namespace, as under
// systemd's PrivateTmp=, counts if it has the same file system there.
func usersOf(dir string) []user {
	own, err := os.Readlink("/proc/self/ns/mnt")
	if err != nil {
		return nil
	}
	dirs := append(propagatedFrom(dir), dir)
	return findUsers(func(proc, ns string) bool {
		return slices.ContainsFunc(dirs, func(dir string) bool { return uses(proc, dir) && (ns == own || sameMount(proc, dir)) })
	})
}

// sameMount reports whether another process has on a directory what this one has.
func sameMount(proc, dir string) (same bool) {
	own, mounted, _ := mountedOn(dir)
	_ = eachMountOf(proc, func(m mount) bool { // an unreadable table names none
		if m.dir == dir {
			same = mounted && m.what == own.what
		}
		return true
	})
	return same
}

// propagatedFrom returns the other mount points that an unmount of a directory takes with it,
// because their parents are peers (mount_namespaces(7)). Their users keep it busy too.
func propagatedFrom(dir string) (dirs []string) {
	var own mount
	byID := map[string]mount{}
	_ = eachMount(func(m mount) bool { // an unreadable table names none
		if byID[m.id] = m; m.dir == dir {
			own = m
		}
		return true
	})
	for _, tag := range byID[own.parent].tags {
		group, shared := strings.CutPrefix(tag, "shared:")
		for _, m := range byID {
			tags := byID[m.parent].tags
			if shared && m.parent != own.parent && m.what == own.what && filepath.Base(m.dir) == filepath.Base(dir) &&
				(slices.Contains(tags, tag) || slices.Contains(tags, "master:"+group)) {
				dirs = append(dirs, m.dir)
			}
		}
	}
	return dirs
}

// hasOwnFiles reports whether a thread is known to have another table of descriptors than its process.
func hasOwnFiles(proc, thread string) bool {
	const kcmpFiles = 2
	pid, _ := strconv.Atoi(filepath.Base(proc)) // folders of /proc are numbers
	tid, _ := strconv.Atoi(filepath.Base(thread))
	order, _, errno := unix.Syscall6(unix.SYS_KCMP, uintptr(pid), uintptr(tid), kcmpFiles, 0, 0, 0)
	return errno == 0 && order != 0
}

// onMount reports whether a file is on the mount of a directory. It asks no server.
func onMount(file, dir string) bool {
	var st unix.Statx_t
	m, mounted, _ := mountedOn(dir)
	return mounted && unix.Statx(unix.AT_FDCWD, file, unix.AT_STATX_DONT_SYNC, unix.STATX_MNT_ID, &st) == nil && strconv.FormatUint(st.Mnt_id, 10) == m.id
}

// fileLinks returns the links to the directories, program and open files of a process.
func fileLinks(proc string) []string {
	links := []string{proc + "/cwd", proc + "/root", proc + "/exe"}
	fds, _ := filepath.Glob(proc + "/fd/*")
	threads, _ := filepath.Glob(proc + "/task/*")
	for _, thread := range threads { // those of a file server have working directories of their own
		if links = append(links, thread+"/cwd", thread+"/root"); hasOwnFiles(proc, thread) {
			own, _ := filepath.Glob(thread + "/fd/*")
			fds = append(fds, own...)
		}
	}
	return append(links, fds...)
}

// uses reports whether the process with this folder of /proc uses the directory.
func uses(proc, dir string) bool {
	below := func(path string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }
	for _, l := range fileLinks(proc) {
		target, err := os.Readlink(l)
		if err == nil && below(strings.TrimSuffix(target, " (deleted)")) || errors.Is(err, unix.ENAMETOOLONG) && onMount(l, dir) {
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
