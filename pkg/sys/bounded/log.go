package bounded

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

const (
	// LogSize is the size in bytes at which a log file is moved aside.
	LogSize = 64 << 20
	// OldSuffix names the log that was moved aside. logrotate numbers or dates its
	// copies, so neither takes a file of the other.
	OldSuffix = ".old"
)

// AppendLog adds text to a log file, which may be moved away or truncated at any time.
// A file that has reached [LogSize] first replaces the one with [OldSuffix]. If it cannot
// be moved, as an append-only file cannot, it is written all the same.
func AppendLog(path string, text []byte) error {
	if full(path) != nil {
		moveAside(path)
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}

// full describes a log that has reached its size, and is nil for any other.
func full(path string) os.FileInfo {
	if fi, err := os.Stat(path); err == nil && fi.Mode().IsRegular() && fi.Size() >= LogSize {
		return fi
	}
	return nil
}

// moveAside leaves an empty log with the same owner and mode. The name exists at every
// moment, or another writer would create it with the default mode.
func moveAside(path string) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return
	}
	unlock, err := atomicfile.Lock(path)
	if err != nil {
		return
	}
	defer unlock()
	fi := full(path)
	if fi == nil { // another writer was first
		return
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".new-*")
	if err != nil {
		return
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if st := fi.Sys().(*syscall.Stat_t); f.Chown(int(st.Uid), int(st.Gid)) == nil {
		_ = f.Chmod(fi.Mode().Perm()) // otherwise it stays private
	}
	old := path + OldSuffix
	_ = os.Remove(old)
	if os.Link(path, old) == nil || os.Rename(path, old) == nil { // not every file system has links
		_ = os.Rename(f.Name(), path)
	}
}
