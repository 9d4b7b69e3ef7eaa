package lrm

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestPauseLetsAMonitorEnd(t *testing.T) {
	r := newRig(t, nil)
	lock := filepath.Join(r.root, "lock")
	locked := func() bool { _, err := os.Stat(lock); return err == nil }
	r.script("locks", "mkdir "+lock+"; sleep 0.3; rmdir "+lock)
	monitor := op("locks", "monitor")
	monitor.Interval = time.Millisecond
	r.do(monitor)
	eventually(t, "a repeat", locked)
	r.PauseMonitors(t.Context())()
	eventually(t, "a repeat after the pause", locked)
	r.PauseMonitors(t.Context())
	if r.Close(); locked() {
		t.Error("the monitor was killed")
	}
}
