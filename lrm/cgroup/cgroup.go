// Package cgroup contains processes in control groups of version 2. The kernel then tells whether
// any of them is left, and kills them all, whatever they have done to detach.
package cgroup

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Group is the directory of a control group, which need not exist. Its methods include the groups
// below it. The zero value stands for a host without cgroup v2: it is empty and has no children.
type Group string

// Child returns a group below this one.
func (g Group) Child(name string) Group {
	if g == "" {
		return ""
	}
	return Group(filepath.Join(string(g), name))
}

// Name is the last element of the path.
func (g Group) Name() string { return filepath.Base(string(g)) }

// Contains reports whether another group is this one, or is below it.
func (g Group) Contains(other Group) bool {
	return g != "" && strings.HasPrefix(string(other)+"/", string(g)+"/")
}

// Children returns the groups directly below this one, as far as they can be read.
func (g Group) Children() (children []Group) {
	entries, _ := os.ReadDir(string(g)) // Populated reports the errors that matter to a proof
	for _, e := range entries {
		if e.IsDir() {
			children = append(children, g.Child(e.Name()))
		}
	}
	return children
}

func (g Group) file(name string) string { return string(g.Child(name)) }

// isGone reports whether an error says that a group does not exist, or was removed while it was read.
func isGone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENODEV) || errors.Is(err, unix.ENOTDIR)
}

// Populated reports whether a process is alive in the group. One that cannot be read counts as
// populated, and the error says why.
func (g Group) Populated() (bool, error) {
	events, err := os.ReadFile(g.file("cgroup.events"))
	if isGone(err) {
		return false, nil
	}
	return !saysEmpty(events), err
}

// Empty reports whether the group is known to have no process.
func (g Group) Empty() bool {
	populated, _ := g.Populated() // true with any error
	return !populated
}

// Frozen reports whether the group is frozen, as by systemctl freeze.
func (g Group) Frozen() bool {
	events, _ := os.ReadFile(g.file("cgroup.events")) // a group that is gone is not
	return bytes.Contains(events, []byte("frozen 1"))
}

func saysEmpty(events []byte) bool { return bytes.Contains(events, []byte("populated 0")) }

// AwaitEmpty returns nil when the group has no process any more. It holds no thread meanwhile.
func (g Group) AwaitEmpty(ctx context.Context) error {
	f, err := os.Open(g.file("cgroup.events"))
	if isGone(err) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { _ = f.Close() })()
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	// The kernel wakes the poller at each change of the file.
	return raw.Read(func(fd uintptr) bool {
		events := make([]byte, 256)
		_, err := unix.Pread(int(fd), events, 0)
		return isGone(err) || saysEmpty(events)
	})
}

// Processes returns the processes in the group. Only [Group.Populated] proves that there is none.
func (g Group) Processes() (pids []int) {
	text, _ := os.ReadFile(g.file("cgroup.procs")) // it may have been removed
	for field := range strings.FieldsSeq(string(text)) {
		if pid, _ := strconv.Atoi(field); pid > 0 { // 0 is one in another PID namespace
			pids = append(pids, pid)
		}
	}
	for _, child := range g.Children() {
		pids = append(pids, child.Processes()...)
	}
	return pids
}

// Kill sends SIGKILL to all processes in the group. Before Linux 5.14 it misses one that is forked
// just then, so callers repeat it until the group is empty.
func (g Group) Kill() {
	if g.write("cgroup.kill", "1") == nil {
		return
	}
	for _, pid := range g.Processes() {
		_ = unix.Kill(pid, unix.SIGKILL) // it may have ended
	}
}

func (g Group) write(file, text string) error {
	f, err := os.OpenFile(g.file(file), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = f.WriteString(text)
	return err
}

// Create makes a new group with this name below g, and g too. It adds a number to a name that is taken.
func (g Group) Create(name string) (Group, error) {
	if err := os.MkdirAll(string(g), 0o755); err != nil {
		return "", err
	}
	for n, child := 2, g.Child(name); ; n++ {
		switch err := os.Mkdir(string(child), 0o755); {
		case err == nil:
			return child, nil
		case !errors.Is(err, fs.ErrExist):
			return "", err
		}
		child = g.Child(name + "." + strconv.Itoa(n))
	}
}

// Remove removes the groups that have no process.
func (g Group) Remove() {
	if !errors.Is(unix.Rmdir(string(g)), unix.EBUSY) {
		return
	}
	for _, child := range g.Children() {
		child.Remove()
	}
	_ = unix.Rmdir(string(g)) // the kernel refuses one that is in use
}

// Add moves a process into the group, unless it has ended.
func (g Group) Add(pid int) error {
	if err := g.write("cgroup.procs", strconv.Itoa(pid)); !errors.Is(err, unix.ESRCH) {
		return err
	}
	return nil
}

// MoveTo moves all processes to another group, which it makes if necessary, and removes this one.
func (g Group) MoveTo(target Group) (err error) {
	defer g.Remove()
	const rounds = 100 // each is for the children that were forked during the one before
	for range rounds {
		pids := g.Processes()
		if len(pids) == 0 {
			return nil
		}
		err = os.MkdirAll(string(target), 0o755)
		for _, pid := range pids {
			if failure := target.Add(pid); failure != nil {
				err = failure
			}
		}
	}
	return err
}
