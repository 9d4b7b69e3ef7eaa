package setup

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// entry is a file, link or directory of the backup, with what lies in it.
type entry struct {
	archivedFile
	// copy is the content that a link led to.
	copy *archivedFile
	// implied is a directory that the backup does not describe, as older ones do not.
	implied  bool
	children map[string]*entry
}

func impliedDirectory() *entry {
	return &entry{archivedFile: archivedFile{mode: fs.ModeDir | 0o700}, implied: true, children: map[string]*entry{}}
}

// treeOf arranges files by directory. It refuses anything below a link or a file.
func treeOf(files []archivedFile) (*entry, error) {
	top := impliedDirectory()
	for _, f := range files {
		e, fresh := top, false
		for part := range strings.SplitSeq(f.name, "/") {
			if part == "." {
				continue
			}
			if !e.mode.IsDir() {
				return nil, fmt.Errorf("%q lies below something that is no directory", f.name)
			}
			if fresh = e.children[part] == nil; fresh {
				e.children[part] = impliedDirectory()
			}
			e = e.children[part]
		}
		switch {
		case f.link != "" && e.mode.IsRegular():
			e.copy = new(e.archivedFile)
		case !fresh && f.mode.Type() != e.mode.Type():
			return nil, fmt.Errorf("%q is there twice, as different things", f.name)
		}
		e.archivedFile, e.implied = f, false
	}
	return top, nil
}

// missingIn reports whether anything of an entry is not at its path.
func (e *entry) missingIn(path string) bool {
	if _, err := os.Lstat(path); err != nil {
		return true
	}
	for name, c := range e.children {
		if c.missingIn(filepath.Join(path, name)) {
			return true
		}
	}
	return false
}

// configDirectory restores what is missing. Each directory is opened as a root of its
// own, so that no symbolic link leads a write elsewhere.
func (r *restore) configDirectory() error {
	if len(r.files) == 0 {
		return nil
	}
	top, err := treeOf(r.files)
	if err != nil {
		return err
	}
	path, err := filepath.Abs(r.configDir)
	if err != nil {
		return err
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	r.configDir = path
	return r.putEntry(path, top)
}

// put writes a private file of the state directory unless it exists.
func (r *restore) put(path string, data []byte) error {
	return r.putEntry(path, &entry{archivedFile: archivedFile{mode: 0o600, data: data}})
}

func (r *restore) putEntry(path string, e *entry) error {
	dir := filepath.Dir(path)
	if !r.dryRun {
		mode := fs.FileMode(0o755)
		if dir == r.crmFile("") {
			mode = 0o700 // as the daemon makes it
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(dir), 0o755), os.MkdirAll(dir, mode)); err != nil {
			return err
		}
	}
	in, err := os.OpenRoot(dir)
	if err == nil {
		defer in.Close()
	} else if !r.dryRun || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return r.place(in, path, e)
}

// place restores an entry at path, which lies in the directory in. That is nil in a dry
// run if it does not exist.
func (r *restore) place(in *os.Root, path string, e *entry) error {
	name := filepath.Base(path)
	var present fs.FileInfo
	if in != nil {
		var err error
		if present, err = in.Lstat(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	switch {
	case e.mode.IsDir() && (present == nil || present.IsDir()):
		return r.placeDirectory(in, path, e, present)
	case present != nil:
		if !e.matches(path) {
			r.say("keep     %s, which differs from the backup (move it away to restore it)", path)
		}
		return nil
	}
	f := e.archivedFile
	if e.copy != nil && r.lacksTarget(path, f.link) {
		r.warn("%s was a link to %s, which is not on this machine; it is restored as a private file.", path, f.link)
		f = *e.copy
	}
	a := r.accessFor(path, f)
	if r.say("restore  %s", path); r.dryRun {
		return nil
	}
	if filepath.Dir(path) == r.configDir { // where the files are that commands rewrite
		unlock, err := atomicfile.Lock(path)
		if err != nil {
			return err
		}
		defer unlock()
	}
	if err := create(in, name, f, a); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// matches reports whether what is at path is what the backup holds.
func (e *entry) matches(path string) bool {
	if e.link == "" {
		return !e.mode.IsDir() && holds(path, e.data)
	}
	to, _ := os.Readlink(path)
	return (to == e.link || e.copy != nil && to == "") && (e.copy == nil || holds(path, e.copy.data))
}

func holds(path string, data []byte) bool {
	if fi, err := os.Stat(path); err != nil || !fi.Mode().IsRegular() || fi.Size() != int64(len(data)) {
		return false
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	got := make([]byte, len(data))
	_, err = io.ReadFull(f, got)
	return err == nil && bytes.Equal(got, data)
}

// lacksTarget reports whether a link leads to nothing that is here or in the backup.
func (r *restore) lacksTarget(path, link string) bool {
	if !filepath.IsAbs(link) {
		link = filepath.Join(filepath.Dir(path), link)
	}
	if _, err := os.Stat(link); err == nil {
		return false
	}
	name, _ := filepath.Rel(r.configDir, link)
	return !slices.ContainsFunc(r.files, func(f archivedFile) bool { return f.name == name })
}

func (r *restore) accessFor(path string, f archivedFile) access {
	a, exact := accessHere(f.owner, f.mode)
	if o := f.owner; !exact {
		r.warn("%s belonged to %s:%s (%d:%d), which cannot be set here; it gets %d:%d and mode %03o.", path, o.user.name, o.group.name, o.user.id, o.group.id, a.uid, a.gid, a.mode.Perm())
	}
	return a
}

// placeDirectory keeps a new directory private until it is filled, and narrows one that
// exists before anything is put into it.
func (r *restore) placeDirectory(in *os.Root, path string, e *entry, present fs.FileInfo) (err error) {
	name := filepath.Base(path)
	if present == nil {
		if e.implied {
			r.say("restore  %s/ with mode 700, since the backup does not tell its mode", path)
		} else {
			r.say("restore  %s/", path)
		}
		if !r.dryRun {
			if err := in.Mkdir(name, 0o700); err != nil {
				return err
			}
		}
	}
	var dir *os.Root
	if present != nil || !r.dryRun {
		if dir, err = in.OpenRoot(name); err != nil {
			return err
		}
		defer dir.Close()
		opened, err1 := dir.Stat(".")
		named, err2 := in.Lstat(name)
		if err1 != nil || err2 != nil || !os.SameFile(opened, named) {
			return fmt.Errorf("%s was replaced during the restore; repeat the command", path)
		}
	}
	if present == nil {
		if a := r.accessFor(path, e.archivedFile); !r.dryRun {
			defer func() { err = errors.Join(err, setAccess(dir, a)) }()
		}
	} else if !e.implied && (r.daemon == nil || e.missingIn(path)) {
		if err := r.narrow(dir, path, e, present); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.children)) {
		if err := r.place(dir, filepath.Join(path, name), e.children[name]); err != nil {
			return err
		}
	}
	return nil
}

func (r *restore) narrow(dir *os.Root, path string, e *entry, present fs.FileInfo) error {
	a, st := r.accessFor(path, e.archivedFile).within(present), present.Sys().(*syscall.Stat_t)
	now := access{int(st.Uid), int(st.Gid), present.Mode() & modeBits}
	if a == now {
		return nil
	}
	if r.say("set      %s/ to owner %d:%d and mode %03o", path, a.uid, a.gid, a.mode.Perm()); r.dryRun {
		return nil
	}
	now.mode &= a.mode | 0o700 // or the new group would have the rights of the old one for a moment
	if err := dir.Chmod(".", now.mode); err != nil {
		return err
	}
	return setAccess(dir, a)
}

func setAccess(dir *os.Root, a access) error {
	f, err := dir.Open(".")
	if err != nil {
		return err
	}
	defer f.Close()
	return a.apply(f)
}

// create makes a file or link durably. A file gets its name when it is complete and has
// its owner and mode, and never replaces another.
func create(in *os.Root, name string, f archivedFile, a access) error {
	if f.link != "" {
		if err := in.Symlink(f.link, name); err != nil {
			return err
		}
		return errors.Join(in.Lchown(name, a.uid, a.gid), syncDirectory(in))
	}
	draft := ".new-" + rand.Text()
	out, err := in.OpenFile(draft, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer in.Remove(draft)
	defer out.Close()
	if _, err := out.Write(f.data); err != nil {
		return err
	}
	if err := errors.Join(a.apply(out), out.Sync()); err != nil {
		return err
	}
	if err := in.Link(draft, name); err != nil {
		return err
	}
	return syncDirectory(in)
}

func syncDirectory(dir *os.Root) error {
	f, err := dir.Open(".")
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
