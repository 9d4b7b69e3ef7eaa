package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/client"
)

// predecessorExit is how long the lock of a daemon that was just killed may outlast it.
const predecessorExit = 2 * time.Second

// onlyDaemon fails if another daemon has the state directory. The socket would not tell if
// somebody has removed it, and the other's resources would be stopped as leftovers.
func onlyDaemon(stateDir string) error {
	path := filepath.Join(stateDir, "cluster.db")
	f, err := os.Open(path)
	if err != nil {
		return nil // the membership layer creates it, or says what is wrong
	}
	defer f.Close()
	for end := time.Now().Add(predecessorExit); errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			return fmt.Errorf("%s is in use: a daemon runs on this state directory already; stop it first, or give this one another --state-dir and --run-dir", path)
		}
	}
	return nil
}

// socketCheck is how often the daemon looks whether its sockets are still there.
const socketCheck = 2 * time.Second

// serveAt serves, and makes the socket in a directory again whenever somebody has removed it.
// The server may lack a listener at first.
func (s *server) serveAt(ctx context.Context, dir string, open bool) {
	ln, failed := s.ln, false
	if ln != nil {
		go s.accept(ctx, ln)
	}
	for tick := time.Tick(socketCheck); ctx.Err() == nil; {
		if _, err := os.Lstat(filepath.Join(dir, client.SocketName)); err != nil || ln == nil {
			if old, ok := ln.(*net.UnixListener); ok {
				old.SetUnlinkOnClose(false)
				old.Close()
			}
			if ln, err = nil, os.MkdirAll(dir, 0o755); err == nil {
				_ = os.Chmod(dir, 0o755) // whatever the umask; if it fails, clients say so
				ln, err = listen(dir, open)
			}
			if err == nil {
				go s.accept(ctx, ln)
			} else if !failed {
				s.log.Error(fmt.Sprintf("clients cannot reach this daemon: %v", err))
			}
			failed = err != nil
		}
		select {
		case <-tick:
		case <-ctx.Done():
		}
	}
}
