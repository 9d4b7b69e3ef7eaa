package daemon

import (
	"context"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/doctor"
	"github.com/quorate/quorate/pkg/sys/cadence"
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
	found := doctor.NextStart(d.opts.Self, d.opts.ConfigDir, d.info.conf)
	if name := d.opts.changedHostName(); name != "" {
		found.Add(finding.HostName, d.opts.Self, name)
	}
	w.found.Store(&found)
}

// changedHostName returns the host name if it has changed since it gave this node its name, and "" otherwise.
func (o *Options) changedHostName() string {
	if now, err := SelfName(); o.namedByHost && err == nil && now != o.Self {
		return now
	}
	return ""
}

func (w *fileWatch) run(ctx context.Context, d *Daemon) {
	var seen [2]syscall.Timespec
	var read time.Time
	var hostName string
	for {
		select {
		case <-cadence.Next(fileLook):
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
		if name := d.opts.changedHostName(); changed != seen || name != hostName || time.Since(read) > fileReread {
			seen, hostName, read = changed, name, time.Now()
			w.check(d)
		}
	}
}
