package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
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
