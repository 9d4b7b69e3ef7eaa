package lrm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

func TestStopEndsAScriptsServiceThatWasStartedByHand(t *testing.T) {
	for name, c := range map[string]struct {
		alter func(file string) error
		ends  bool
	}{
		"its own pid file":   {func(string) error { return nil }, true},
		"a stale pid file":   {func(file string) error { return os.Chtimes(file, time.Time{}, time.Now().Add(-time.Hour)) }, false},
		"one open to anyone": {func(file string) error { return os.Chmod(file, 0o666) }, false},
		"another user's":     {func(file string) error { return os.Chown(file, os.Getuid()+1, -1) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			scripts, usual := t.TempDir(), pidDir
			r := newRig(t, func(c *Config) { c.LSBDir = scripts })
			pidDir = r.run
			t.Cleanup(func() { pidDir = usual })
			file := filepath.Join(pidDir, "svc.pid")
			r.write(filepath.Join(scripts, "svc"), `[ $1 != stop ] || rm `+file)
			service := exec.Command("sleep", "1000")
			if err := service.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _, _ = service.Process.Kill(), service.Wait() })
			if err := os.WriteFile(file, fmt.Append(nil, service.Process.Pid), 0o644); err != nil {
				t.Fatal(err)
			}
			if err := c.alter(file); err != nil {
				t.Skip("needs root:", err)
			}
			stop := op("svc", "stop")
			stop.Class, stop.Provider = "lsb", ""
			res := r.do(stop)
			if p, _ := readStat(service.Process.Pid); !res.Succeeded() || p.runs() == c.ends {
				t.Errorf("the stop: %+v; the process runs: %t", res, p.runs())
			}
		})
	}
}
