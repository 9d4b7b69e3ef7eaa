package guard

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// takeLock makes this process the guard of a run directory. how is the operation of flock(2).
func takeLock(runDir string, how int) (*os.File, error) {
	lock, err := os.OpenFile(filepath.Join(runDir, lockName), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err = unix.Flock(int(lock.Fd()), how); err == nil {
		_, err = lock.WriteAt(fmt.Appendf(nil, "%-10d\n", os.Getpid()), 0)
	}
	if err != nil {
		lock.Close()
		return nil, err
	}
	return lock, nil
}

// restoreLock replaces a lock file that was removed. Without it the next daemon would
// overlook this guard, which would then stop the resources under it.
func (p *process) restoreLock(now int64) {
	if p.lock == nil || now-p.lockSeen < int64(time.Second/2) {
		return
	}
	p.lockSeen = now
	held, err1 := p.lock.Stat()
	named, err2 := os.Stat(filepath.Join(p.runDir, lockName))
	if err1 == nil && err2 == nil && os.SameFile(held, named) {
		return
	}
	if lock, err := takeLock(p.runDir, unix.LOCK_EX|unix.LOCK_NB); err == nil {
		p.lock.Close()
		p.lock = lock
	}
}

// Restore writes the last instructions again if their file was removed. It returns an error
// while a successor of this daemon would not find the guard. It is for the goroutine that calls [Guard.Instruct].
func (g *Guard) Restore() error {
	if _, err := os.Stat(filepath.Join(g.opts.RunDir, keepName)); errors.Is(err, fs.ErrNotExist) && g.told != nil {
		if err := g.Instruct(*g.told); err != nil {
			return err
		}
	}
	_, err := os.Stat(filepath.Join(g.opts.RunDir, lockName))
	return err
}
