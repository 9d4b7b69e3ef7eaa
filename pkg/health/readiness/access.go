package readiness

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/finding"
)

// The rights to a file, as in its mode.
const (
	mayEnter fs.FileMode = 1 << iota // or execute
	mayWrite
	mayRead
	mayUse = mayRead | mayWrite | mayEnter
)

// maxEntries bounds a walk through a directory tree.
const maxEntries = 2000

// walk visits the entries below a directory, level by level. It enters those for which visit returns true.
func walk(dir string, depth int, visit func(path string, e fs.DirEntry) bool) {
	left := maxEntries
	for level := []string{dir}; depth > 0 && dir != ""; depth-- {
		var next []string
		for _, dir := range level {
			f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY, 0)
			if err != nil {
				continue
			}
			entries, _ := f.ReadDir(min(left, maxEntries/4))
			f.Close()
			for _, e := range entries {
				if path := filepath.Join(dir, e.Name()); visit(path, e) && e.IsDir() {
					next = append(next, path)
				}
			}
			if left -= len(entries); left <= 0 {
				return
			}
		}
		level = next
	}
}

// permits reports whether the mode of a file gives a user some rights. An access list may give any.
func permits(path string, st fs.FileInfo, as account, want fs.FileMode) bool {
	sys, mode := st.Sys().(*syscall.Stat_t), st.Mode().Perm()
	switch {
	case sys.Uid == as.Uid:
		mode >>= 6
	case sys.Gid == as.Gid || slices.Contains(as.Groups, sys.Gid):
		mode >>= 3
	}
	if mode&want == want {
		return true
	}
	size, _ := unix.Getxattr(path, "system.posix_acl_access", nil)
	return size > 0
}

// denied says why a user cannot reach a file or lacks some rights to it, or "".
func denied(path string, st fs.FileInfo, as account, want fs.FileMode) string {
	if st == nil || !as.limited() {
		return ""
	}
	verb := "read"
	switch {
	case want&mayWrite != 0:
		verb = "write to"
	case want == mayEnter && st.IsDir():
		verb = "enter"
	case want == mayEnter:
		verb = "execute"
	}
	for ok := permits(path, st, as, want); ok; ok = permits(path, st, as, mayEnter) {
		var err error
		if path == "/" {
			return ""
		}
		path, verb = filepath.Dir(resolve(path)), "enter"
		if st, err = os.Stat(path); err != nil {
			return ""
		}
	}
	return fmt.Sprintf("the user %s may not %s %s, which belongs to %s and has mode %04o", as.name, verb, path, ownerOf(st), st.Mode().Perm())
}

// needAccess checks the rights of a user to a file, unless st is nil.
func (c *check) needAccess(path string, st fs.FileInfo, as account, want fs.FileMode) {
	var x unix.Statx_t
	if problem := denied(path, st, as, want); problem != "" && !c.madeByStart(path) {
		c.fault(finding.Permissions, "correct it with chown or chmod, as on the other nodes", "%s", problem)
	} else if st != nil && want&mayWrite != 0 && unix.Statx(unix.AT_FDCWD, path, 0, 0, &x) == nil && x.Attributes&unix.STATX_ATTR_IMMUTABLE != 0 {
		c.fault(finding.Permissions, c.say("chattr -i %s", path), "%s is immutable", path)
	}
}

// needWritable checks a file that a service appends to or creates, in a directory that it does not create.
func (c *check) needWritable(what, path string, as account) {
	if !filepath.IsAbs(path) || below(path, "/dev") || below(path, "/proc") || c.madeByStart(path) || c.waits(path, c.covering(path)) {
		return
	}
	if st, err := os.Stat(path); err == nil && st.Mode().IsRegular() {
		c.needAccess(path, st, as, mayWrite)
	} else if dir := filepath.Dir(path); err != nil {
		c.needAccess(dir, c.needPath("directory of the "+what, dir), as, mayWrite|mayEnter)
	}
	c.needSpace(path)
	c.needUnprotected(path)
}

// needData reports the first file below a data directory that the service's user cannot use.
// rights says what the service needs of a relative name; 0 skips it and what is below it,
// because administrators leave backups and notes there.
func (c *check) needData(dir string, depth int, as account, rights func(name string) fs.FileMode) {
	if !as.limited() {
		return
	}
	dir = filepath.Clean(dir)
	walk(dir, depth, func(path string, e fs.DirEntry) bool {
		name, _ := filepath.Rel(dir, path)
		want := rights(name)
		if want == 0 || !c.ok() || !e.IsDir() && !e.Type().IsRegular() || c.mountedLater(path) {
			return false
		}
		if e.IsDir() {
			want |= mayEnter
		}
		if st, err := e.Info(); err == nil && !permits(path, st, as, want) {
			c.fault(finding.Permissions, c.say("chown -R %s: %s, and correct the modes as on the other nodes", as.name, dir), "%s", denied(path, st, as, want))
		}
		return true
	})
}

// mountedLater reports whether a predecessor will put something else at a path.
func (c *check) mountedLater(path string) bool {
	return c.firstAbsent(func(p *resource) bool { return p.directory == path || p.link == path }) != nil
}

// madeByStart reports whether the start of the service may create a path or set its owner.
func (c *check) madeByStart(path string) bool {
	return below(resolve(path), "/run") || slices.ContainsFunc(c.unitDirectories, func(dir string) bool { return below(path, dir) })
}
