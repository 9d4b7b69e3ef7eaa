package setup

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

// configFiles reads the configuration directory, without the backup itself.
func (n *node) configFiles(target string) (files []archivedFile, err error) {
	self, _ := os.Stat(target)
	size := 0
	err = fs.WalkDir(os.DirFS(n.configDir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		fi, err := d.Info()
		if os.IsNotExist(err) { // such as the lock of a command that has ended
			return nil
		} else if err != nil {
			return err
		}
		more, err := n.entries(name, fi, self)
		for _, f := range more {
			size += len(f.data)
		}
		if files = append(files, more...); size > maxArchive {
			return errTooLarge
		}
		return err
	})
	return files, err
}

// entries returns what stands for one name. A link to a file comes with a private copy of
// that file, for a machine that lacks it, unless it is a program that a package brings.
func (n *node) entries(name string, fi, self fs.FileInfo) ([]archivedFile, error) {
	path := filepath.Join(n.configDir, name)
	f := archivedFile{name: name, mode: fi.Mode() & (fs.ModeType | modeBits), owner: ownerOf(fi)}
	if fi.Mode().Type() == fs.ModeSymlink {
		var err error
		if f.link, err = os.Readlink(path); err != nil {
			return nil, err
		}
		to, err := os.Stat(path)
		if err != nil || !to.Mode().IsRegular() || to.Mode()&0o111 != 0 || to.Size() > maxConfigFile || os.SameFile(to, self) {
			return []archivedFile{f}, nil
		}
		// The copy goes to whoever restores: the directories that hid the file are not saved.
		data, err := bounded.ReadFile(path, maxConfigFile)
		return []archivedFile{{name: name, mode: 0o600, data: data}, f}, err
	}
	if size, err := unix.Getxattr(path, aclAttribute, nil); err == nil && size > 0 {
		n.warn("the ACL of %s is not saved, so it will be restored for its owner alone.", path)
		f.mode &^= 0o077
	}
	switch {
	case fi.IsDir():
		return []archivedFile{f}, nil
	case os.SameFile(fi, self):
		return nil, nil
	case !fi.Mode().IsRegular() || fi.Size() > maxConfigFile:
		n.warn("%s is left out: it is not a regular file of at most %d MB.", path, maxConfigFile>>20)
		return nil, nil
	}
	in, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	if now, err := in.Stat(); err != nil || !os.SameFile(now, fi) {
		f.mode, f.owner = 0o600, nil // it was replaced, so the owner and mode are another file's
	}
	f.data, err = io.ReadAll(bounded.Reader(in, path, maxConfigFile))
	return []archivedFile{f}, err
}
