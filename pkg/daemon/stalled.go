package daemon

import (
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// A process cannot replace its program while one of its threads waits for a frozen file system.

// stallBound is how long a write may take before its file system counts as stalled.
const stallBound = 3 * time.Second

// writtenFiles returns the logs of this daemon, and a file in its state directory.
func (d *Daemon) writtenFiles() []string {
	files := []string{filepath.Join(d.opts.StateDir, "cluster.db")}
	if stderr, err := os.Readlink("/proc/self/fd/2"); err == nil {
		files = append(files, stderr)
	}
	if o := d.opts.outlets; o != nil && o.files.Load() != nil {
		files = append(files, *o.files.Load()...)
	}
	return files
}

// stalled returns the first of some files on which a write does not end in time, or "".
func stalled(files []string, bound time.Duration) string {
	for _, file := range files {
		done := make(chan struct{})
		go func() {
			defer close(done)
			writeNothing(file)
		}()
		select {
		case <-done:
		case <-time.After(bound):
			return file
		}
	}
	return ""
}

// writeNothing waits as a write to a regular file would. Errors do not matter, because they end the wait.
func writeNothing(file string) {
	if fi, err := os.Stat(file); err != nil || !fi.Mode().IsRegular() {
		return
	}
	if fd, err := unix.Open(file, unix.O_WRONLY|unix.O_APPEND|unix.O_CLOEXEC|unix.O_NONBLOCK, 0); err == nil {
		_, _ = unix.Write(fd, nil)
		_ = unix.Close(fd)
	}
}
