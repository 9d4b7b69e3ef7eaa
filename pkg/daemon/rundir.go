package daemon

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/pkg/node/nodecore"
)

// watchRunDir restores the run directory at most twice a second.
func (d *Daemon) watchRunDir(now time.Time) {
	if now.Sub(d.runDirSeen) >= time.Second/2 {
		d.runDirSeen = now
		_ = d.restoreRunDir() // it is tried again, and a restart reports it
	}
}

// restoreRunDir puts back what agents, the guard and the next daemon need, if somebody has removed it.
// The socket and the journal are restored by their owners. Owner goroutine only.
func (d *Daemon) restoreRunDir() error {
	removed := func(dir, name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return dir != "" && errors.Is(err, fs.ErrNotExist)
	}
	if removed(d.agentSetup.Tools, toolLinks[len(toolLinks)-1]) && linkTools(d.agentSetup.Tools) == nil {
		d.log.Warn("files in " + d.opts.RunDir + " were removed, and are restored")
	}
	if removed(d.opts.RunDir, nodecore.AttributesFile) {
		d.attrs.saved = nil
	}
	return d.guard.Restore()
}
