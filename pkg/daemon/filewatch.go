package daemon

import (
	"context"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/internal/doctor"
	"github.com/quorate/quorate/pkg/internal/finding"
)

const (
	// fileLook is the pause between two looks at the times of ha.cf and authkeys.
	fileLook = 2 * time.Second
	// fileReread is when they are read although they look the same: ha.cf may include other files.
	fileReread = time.Minute
)

// fileWatch knows whether the daemon would start again with the files that are on disk now.
type fileWatch struct {
	checking sync.Mutex // so that an older result does not replace a newer one
	found    atomic.Pointer[finding.List]
}

func (w *fileWatch) results() finding.List {
	if found := w.found.Load(); found != nil {
		return *found
	}
	return nil
}

func (w *fileWatch) check(d *Daemon) {
	w.checking.Lock()
	defer w.checking.Unlock()
	w.found.Store(new(doctor.NextStart(d.opts.Self, d.opts.ConfigDir, d.info.conf)))
}

func (w *fileWatch) run(ctx context.Context, d *Daemon) {
	var seen [2]syscall.Timespec
	var read time.Time
	tick := time.NewTicker(fileLook)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		var changed [2]syscall.Timespec
		for i, name := range []string{"ha.cf", "authkeys"} {
			var st syscall.Stat_t
			if syscall.Stat(filepath.Join(d.opts.ConfigDir, name), &st) == nil {
				changed[i] = st.Ctim
			}
		}
		if changed != seen || time.Since(read) > fileReread {
			seen, read = changed, time.Now()
			w.check(d)
		}
	}
}
