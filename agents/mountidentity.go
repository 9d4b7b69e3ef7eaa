package agents

import (
	"cmp"
	"path/filepath"
	"strings"
)

// Mount identifies a mount even after a directory above it was renamed, or a link to it was changed.
// The empty value is no mount.
type Mount string

// The kernel reuses the numbers, so the identity has all else that cannot change.
func (m mount) identity() Mount {
	return Mount(strings.ToValidUTF8(strings.Join([]string{m.id, m.parent, m.what, filepath.Base(m.dir)}, " "), "?"))
}

// MountOf returns the present mount of a Filesystem resource with these parameters.
func MountOf(params map[string]string) Mount {
	m := mountAt(cmp.Or(params["directory"], params["2"]))
	if m.dir == "" || isSystemDir(m.dir) {
		return ""
	}
	return m.identity()
}

// Dir returns where the mount is now, or "" if it is gone.
func (id Mount) Dir() (dir string, err error) {
	if id == "" {
		return "", nil
	}
	err = eachMount(func(m mount) bool {
		if m.identity() == id {
			dir = m.dir
		}
		return dir == ""
	})
	return dir, err
}

// SameFileSystem reports whether two mounts show the same file system, as a bind mount and its source do.
func (id Mount) SameFileSystem(other Mount) bool {
	device := func(id Mount) string {
		before, _, _ := strings.Cut(string(id), "/")
		return before[strings.LastIndexByte(before, ' ')+1:]
	}
	return id != "" && device(id) == device(other)
}

// HasUsers reports whether a process uses the mount.
func (id Mount) HasUsers() bool {
	dir, _ := id.Dir() // an unreadable table names none
	return dir != "" && len(usersOf(dir)) > 0
}

// Unmount takes the mount away by force, wherever it is.
func (id Mount) Unmount(env Env) error {
	dir, err := id.Dir()
	if dir == "" {
		return err
	}
	return forceUnmount(&env, dir)
}

// mountAt returns the uppermost mount on a directory, if any. The literal name comes first,
// because resolving links would wait for a server that does not answer.
func mountAt(dir string) mount {
	m, mounted, _ := mountedOn(filepath.Clean(dir)) // an unreadable table names none
	if !mounted {
		if real, err := filepath.EvalSymlinks(dir); err == nil {
			m, _, _ = mountedOn(real)
		}
	}
	return m
}

// coveredBy returns the file system on a block device that a mount of another one hides.
func coveredBy(top mount) (under mount, found bool) {
	_ = eachMount(func(m mount) bool { // an unreadable table names none
		under, found = m, m.id == top.parent && m.dir == top.dir && m.source != top.source && strings.HasPrefix(m.source, "/dev/")
		return !found
	})
	return under, found
}
