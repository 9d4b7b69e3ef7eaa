package readiness

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/runnable"
)

// searchPath is where agents and systemd look for programs.
const searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// minFree is the free space in bytes below which a file system counts as full.
const minFree = 1 << 20

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// nearest returns a path or the closest directory above it that exists.
func nearest(path string) string {
	for path != filepath.Dir(path) && !exists(path) {
		path = filepath.Dir(path)
	}
	return path
}

func findProgram(name string) (string, error) { return runnable.Find(name, searchPath) }

// needProgram reports whether a program can be run.
func (c *check) needProgram(name string) bool {
	file, err := findProgram(name)
	if err == nil && c.covering(file) == nil {
		c.needRunnable(file)
	}
	if err != nil && !(filepath.IsAbs(name) && c.waits(name, c.provider(name))) {
		c.fault(finding.ProgramMissing, "install it, as on the other nodes", "%v", err)
	}
	return err == nil
}

// needPath returns a file or directory, or nil if it is missing or cannot be checked.
func (c *check) needPath(what, path string) fs.FileInfo {
	if !filepath.IsAbs(path) || c.waits(path, c.covering(path)) {
		return nil
	}
	st, err := os.Stat(path)
	switch {
	case err == nil:
		return st
	case c.waits(path, c.provider(path)):
	case c.madeByStart(path):
		c.unknown(finding.NotCheckable, "%s may be created by a start", path)
	case errors.Is(err, fs.ErrNotExist):
		c.fault(finding.FileMissing, "create it, as on the other nodes", "the %s %s does not exist", what, path)
	default:
		c.fault(finding.FileMissing, "", "the %s cannot be read: %v", what, err)
	}
	return nil
}

// needUser checks that a user exists.
func (c *check) needUser(name string) account {
	if _, err := strconv.Atoi(name); name == "" || err == nil {
		return account{}
	}
	who, _ := agents.Credential(name)
	if who == nil {
		c.needAccount("passwd", "user", name)
	} else {
		c.users = append(c.users, account{name, who})
	}
	return account{name, who}
}

func (c *check) needGroup(name string) {
	if _, err := strconv.Atoi(name); name == "" || err == nil {
		return
	}
	if _, err := user.LookupGroup(name); err != nil {
		c.needAccount("group", "group", name)
	}
}

func groupID(name string) (uint32, bool) {
	g, err := user.LookupGroup(name)
	if err != nil {
		return 0, false
	}
	id, err := strconv.ParseUint(g.Gid, 10, 32)
	return uint32(id), err == nil
}

// needAccount asks getent, because this program reads only the local files and LDAP may know more.
func (c *check) needAccount(database, kind, name string) {
	if _, ok := c.command(c.ctx, nil, "getent", database, "--", name); !ok {
		c.fault(finding.UserMissing, "create it with the same number as on the other nodes", "the %s %s does not exist", kind, name)
	}
}

func ownerOf(st fs.FileInfo) string {
	id := strconv.Itoa(int(st.Sys().(*syscall.Stat_t).Uid))
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return "user " + id
}

// needSpace checks the file system on which a path is, or would be created.
func (c *check) needSpace(path string) {
	var st unix.Statfs_t
	if !filepath.IsAbs(path) || below(path, "/dev") || c.covering(path) != nil || !exists(path) && c.provider(path) != nil || unix.Statfs(nearest(path), &st) != nil {
		return
	}
	if st.Flags&unix.ST_RDONLY != 0 {
		c.fault(finding.NotWritable, "mount it read-write; dmesg may tell why it is not", "the file system of %s is read-only", path)
	} else if lack, remedy := shortage(&st); lack != "" {
		c.fault(finding.NotWritable, remedy, "the file system of %s %s", path, lack)
	}
}

// shortage says what a file system has run out of, or "".
func shortage(st *unix.Statfs_t) (lack, remedy string) {
	switch {
	case st.Blocks > 0 && st.Bavail*uint64(st.Bsize) < min(minFree, st.Blocks*uint64(st.Bsize)/20):
		return "is full", "free some space"
	case st.Files > 0 && st.Ffree == 0:
		return "is full: it has no free inodes", "remove some files; df -i shows the inodes"
	}
	return "", ""
}

// needDataSpace is needSpace for the data of a database. One that serves its clients from here is in trouble already.
func (c *check) needDataSpace(dir string) {
	before := len(c.Obstacles)
	if c.needSpace(dir); len(c.Obstacles) > before && c.provides {
		o := c.Obstacles[before]
		c.problem(finding.DataNotWritable, o.Remedy, "%s, so its writes and its stop may fail", o.Text)
	}
}
