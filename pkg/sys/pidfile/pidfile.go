// Package pidfile is how a daemon and the command that starts, asks and ends it find
// each other: a file with the number of the process, which the daemon keeps locked
// while it lives. A number alone would prove nothing: it may belong to somebody else by
// now.
package pidfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// ErrHeld indicates a file that another process keeps.
var ErrHeld = errors.New("another one runs already")

// Holder returns the process that keeps the file, 0 for none. Stale tells of a file
// whose process has ended without removing its number.
func Holder(file string) (pid int, stale bool) {
	f, err := bounded.Open(file)
	if err != nil {
		return 0, false
	}
	defer f.Close()
	b, _ := io.ReadAll(io.LimitReader(f, 32))
	pid, _ = strconv.Atoi(strings.TrimSpace(string(b)))
	if unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) == nil {
		return 0, pid > 0
	}
	return pid, false
}

// File is a file that this process keeps.
type File struct{ f *os.File }

// inherited is the environment variable by which [File.Again] hands the file on.
const inherited = "QUORATE_PIDFILE_FD"

// Keep locks the file; it fails with [ErrHeld] when somebody else does. The number of
// the process is written by [File.Ready].
func Keep(file string) (*File, error) {
	if fd, err := strconv.Atoi(os.Getenv(inherited)); err == nil {
		unix.CloseOnExec(fd)
		return &File{os.NewFile(uintptr(fd), file)}, os.Unsetenv(inherited)
	}
	for {
		f, err := os.OpenFile(file, os.O_RDWR|os.O_CREATE, 0o644)
		if err != nil {
			return nil, err
		}
		if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
			f.Close()
			return nil, fmt.Errorf("%s: %w", file, ErrHeld)
		}
		// One that has just ended may have removed what was opened here.
		mine, err1 := f.Stat()
		now, err2 := os.Stat(file)
		if err1 == nil && err2 == nil && os.SameFile(mine, now) {
			return &File{f}, f.Truncate(0)
		}
		f.Close()
	}
}

// Ready writes the number: the daemon serves from now on.
func (p *File) Ready() error {
	_, err := p.f.WriteAt(fmt.Appendf(nil, "%d\n", os.Getpid()), 0)
	return err
}

// Again replaces this process by a new run of its program, with the same arguments,
// number and file: nobody sees the daemon stopped meanwhile. It only returns when that
// fails.
func (p *File) Again() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if _, err := unix.FcntlInt(p.f.Fd(), unix.F_SETFD, 0); err != nil {
		return err
	}
	return syscall.Exec(self, os.Args, append(os.Environ(), fmt.Sprintf("%s=%d", inherited, p.f.Fd())))
}

// Renew sends the process that keeps the file a signal at which it calls [File.Again],
// and waits until that serves.
func Renew(ctx context.Context, file string, s syscall.Signal) error {
	pid, _ := Holder(file)
	before, err := os.Stat(file)
	if err != nil {
		return err
	}
	if err := unix.Kill(pid, s); err != nil {
		return fmt.Errorf("process %d: %w", pid, err)
	}
	ended := false
	err = Await(ctx, func() bool {
		if now, _ := Holder(file); now != pid {
			ended = true
			return true
		}
		fi, err := os.Stat(file)
		return err == nil && fi.ModTime().After(before.ModTime())
	})
	if err == nil && ended {
		err = fmt.Errorf("process %d has ended", pid)
	}
	return err
}

// Release removes the file and gives it up.
func (p *File) Release() {
	_ = os.Remove(p.f.Name())
	_ = p.f.Close()
}

// pollEvery is the time between two looks at a file.
const pollEvery = 20 * time.Millisecond

// Await asks again and again until done says yes, or ctx ends: then it returns why.
func Await(ctx context.Context, done func() bool) error {
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for !done() {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
	return nil
}

// Start runs this program once more with the arguments, in a session of its own, and
// waits until that keeps the file. What it says until then goes to said.
func Start(ctx context.Context, file string, said io.Writer, argv ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	c := exec.Command(self, argv[1:]...)
	c.Args[0], c.Dir = argv[0], "/"
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	// A file, not a pipe: the daemon outlives this process.
	out, err := os.CreateTemp("", filepath.Base(argv[0])+".start.")
	if err != nil {
		return err
	}
	defer out.Close()
	_ = os.Remove(out.Name())
	c.Stderr = out
	if err := realtime.Start(c); err != nil {
		return err
	}
	gone := make(chan error, 1)
	go func() { gone <- c.Wait() }()
	var ended error
	err = Await(ctx, func() bool {
		select {
		case err := <-gone:
			ended = fmt.Errorf("it ended at once: %w", err)
			if err == nil {
				ended = errors.New("it ended at once")
			}
			return true
		default:
		}
		pid, _ := Holder(file)
		return pid == c.Process.Pid
	})
	if _, e := out.Seek(0, io.SeekStart); e == nil {
		_, _ = io.Copy(said, out)
	}
	if err != nil {
		return fmt.Errorf("it does not serve: %w", err)
	}
	return ended
}

// End sends a signal to the process that keeps the file and waits until none does.
func End(ctx context.Context, file string, s syscall.Signal) error {
	pid, _ := Holder(file)
	if pid == 0 {
		return nil
	}
	if err := unix.Kill(pid, s); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("process %d: %w", pid, err)
	}
	if err := Await(ctx, func() bool { now, _ := Holder(file); return now != pid }); err != nil {
		return fmt.Errorf("process %d does not end: %w", pid, err)
	}
	return nil
}

// OfDaemon returns the pid file of the cluster daemon, which removes it unless it dies.
func OfDaemon(runDir string) string { return runDir + ".pid" }
