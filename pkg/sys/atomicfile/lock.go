package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const (
	lockWait = time.Minute
	lockPoll = 5 * time.Millisecond
	// evictions is locked while root removes a stranger's lock file, so that a second
	// process cannot remove the real one that has taken its place.
	evictions = "/run/quorate-eviction"
)

var errBusy = errors.New("another program holds it; repeat the command when that has ended")

// Lock waits, for up to a minute, until no other caller is changing a file, which need
// not exist. Hold the lock from reading the file until it is written. It is not reentrant.
//
// The lock is on .NAME.lock beside the file, which only those who may write the file
// can open: a lock on the file or its directory could be held by anybody who may read
// them. unlock removes it; one left by a killed process does no harm.
func Lock(path string) (unlock func(), err error) {
	for end := time.Now().Add(lockWait); ; time.Sleep(lockPoll) {
		name := lockName(path)
		unlock, err = tryLock(path, name)
		if err == nil {
			return unlock, nil
		}
		if !errors.Is(err, errBusy) || time.Now().After(end) {
			return nil, fmt.Errorf("%s cannot be locked by %s: %w", path, name, err)
		}
	}
}

// lockName is the same for a file and for the symbolic links to it.
func lockName(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".lock")
}

func tryLock(path, name string) (unlock func(), err error) {
	f, err := openLock(path, name)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, errBusy
		}
		return nil, err
	}
	// The previous holder may have removed the lock file, or replaced a link by a file.
	held, err1 := f.Stat()
	named, err2 := os.Lstat(lockName(path))
	if err1 != nil || err2 != nil || !os.SameFile(held, named) {
		f.Close()
		return nil, errBusy
	}
	return func() {
		_ = os.Remove(name)
		f.Close()
	}, nil
}

func openLock(path, name string) (*os.File, error) {
	const flags = os.O_WRONLY | syscall.O_NOFOLLOW | syscall.O_NONBLOCK
	f, err := os.OpenFile(name, flags|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		admitWriters(f, path)
	}
	if !errors.Is(err, fs.ErrExist) {
		return f, err
	}
	if f, err = os.OpenFile(name, flags, 0); err == nil {
		if fi, err := f.Stat(); err == nil && !planted(fi, path, name) {
			return f, nil
		}
		f.Close()
	}
	if fi, err := os.Lstat(name); err == nil && planted(fi, path, name) {
		return nil, evict(path, name)
	}
	return nil, errBusy
}

// admitWriters opens a new lock file to the accounts that may write the file. Where that
// fails they wait until it is removed.
func admitWriters(lock *os.File, path string) {
	fi, err := os.Stat(path)
	if err != nil {
		return
	}
	st := fi.Sys().(*syscall.Stat_t)
	if lock.Chown(int(st.Uid), int(st.Gid)) == nil || lock.Chown(-1, int(st.Gid)) == nil {
		_ = lock.Chmod(0o600 | fi.Mode()&0o022)
	}
}

// planted reports whether a lock file is not one that a writer of the file has made. In a
// directory such as /tmp anybody can take the name; elsewhere, who can do so can also
// replace the file.
func planted(lock fs.FileInfo, path, name string) bool {
	l := lock.Sys().(*syscall.Stat_t)
	if !lock.Mode().IsRegular() || l.Nlink > 1 {
		return true
	}
	if dir, err := os.Stat(filepath.Dir(name)); err == nil && dir.Mode()&fs.ModeSticky == 0 || l.Uid == 0 || int(l.Uid) == os.Geteuid() {
		return false
	}
	fi, err := os.Stat(path)
	if err != nil {
		return true
	}
	st := fi.Sys().(*syscall.Stat_t)
	return l.Uid != st.Uid && fi.Mode()&0o002 == 0 && (l.Gid != st.Gid || fi.Mode()&0o020 == 0)
}

// evict removes a planted lock file, which only root can, and returns errBusy for another try.
func evict(path, name string) error {
	if os.Geteuid() != 0 || path == evictions {
		return errors.New("something else has that name; remove it, or keep the file in a directory of your own")
	}
	unlock, err := Lock(evictions)
	if err != nil {
		return err
	}
	defer unlock()
	if fi, err := os.Lstat(name); err == nil && planted(fi, path, name) {
		if err := os.Remove(name); err != nil {
			return err
		}
	}
	return errBusy
}
