package setup

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// modeBits are the bits of a mode that chmod sets.
const modeBits = fs.ModePerm | fs.ModeSetuid | fs.ModeSetgid | fs.ModeSticky

// aclAttribute holds the POSIX ACL of a file.
const aclAttribute = "system.posix_acl_access"

// account is a user or a group. Its name is "" if it has none.
type account struct {
	id   int
	name string
}

type owner struct{ user, group account }

func ownerOf(fi fs.FileInfo) *owner {
	st := fi.Sys().(*syscall.Stat_t)
	return &owner{account{int(st.Uid), users.name(int(st.Uid))}, account{int(st.Gid), groups.name(int(st.Gid))}}
}

// database is this machine's users or its groups. Both functions return "" for an unknown one.
type database struct {
	name func(id int) string
	id   func(name string) string
}

var users = database{
	name: func(id int) string {
		if u, err := user.LookupId(strconv.Itoa(id)); err == nil {
			return u.Username
		}
		return ""
	},
	id: func(name string) string {
		if u, err := user.Lookup(name); err == nil {
			return u.Uid
		}
		return ""
	},
}

var groups = database{
	name: func(id int) string {
		if g, err := user.LookupGroupId(strconv.Itoa(id)); err == nil {
			return g.Name
		}
		return ""
	},
	id: func(name string) string {
		if g, err := user.LookupGroup(name); err == nil {
			return g.Gid
		}
		return ""
	},
}

// find returns the id that a saved account has here. The saved number counts only if it
// has no name on either machine; otherwise it is, or may become, somebody else's.
func (d database) find(a account) (id int, ok bool) {
	if a.name == "" {
		return a.id, a.id >= 0 && d.name(a.id) == ""
	}
	id, err := strconv.Atoi(d.id(a.name))
	return id, err == nil
}

// access is the owner and the mode that something gets on this machine.
type access struct {
	uid, gid int
	mode     fs.FileMode
}

// accessHere translates a saved owner and mode. What cannot be given to its user or group
// goes to the account that restores, without the rights that were meant for them; exact
// is false then.
func accessHere(o *owner, mode fs.FileMode) (a access, exact bool) {
	a = access{os.Geteuid(), os.Getegid(), mode & modeBits}
	if o == nil {
		a.mode = a.mode.Perm()
		return a, true
	}
	root := a.uid == 0
	uid, hasUser := users.find(o.user)
	if hasUser = hasUser && (root || uid == a.uid); hasUser {
		a.uid = uid
	} else {
		a.mode &^= fs.ModeSetuid
	}
	gid, hasGroup := groups.find(o.group)
	if hasGroup = hasGroup && (root || gid == a.gid); hasGroup {
		a.gid = gid
	} else {
		both := a.mode >> 3 & a.mode & 7
		a.mode = a.mode&^(0o077|fs.ModeSetgid) | both<<3 | both
	}
	return a, hasUser && hasGroup
}

// within returns the access for a directory that exists: it admits nobody whom the backup
// keeps out, nor anybody whom the directory keeps out now.
func (a access) within(fi fs.FileInfo) access {
	st, now := fi.Sys().(*syscall.Stat_t), fi.Mode().Perm()
	others := now & 7
	group := others
	if int(st.Gid) == a.gid {
		group = now >> 3 & 7
	} else {
		others &= now >> 3
	}
	if int(st.Uid) != a.uid && others&5 != 5 {
		a.uid = os.Geteuid()
	}
	a.mode &^= 0o077 &^ (group<<3 | others)
	return a
}

// apply sets the owner first, so that the mode never counts for the wrong one. An ACL
// inherited from the directory would admit more accounts, and is removed.
func (a access) apply(f *os.File) error {
	if err := unix.Fremovexattr(int(f.Fd()), aclAttribute); err != nil && !errors.Is(err, unix.ENODATA) && !errors.Is(err, unix.ENOTSUP) {
		return &fs.PathError{Op: "remove the ACL of", Path: f.Name(), Err: err}
	}
	if err := f.Chown(a.uid, a.gid); err != nil {
		return err
	}
	return f.Chmod(a.mode)
}
