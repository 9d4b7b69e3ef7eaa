package lrm

import (
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
)

// systemd removes the empty control groups of a unit whose main process has died.
func TestScriptsRunWhileEmptyGroupsAreRemoved(t *testing.T) {
	if cgroupRoot() == "" {
		t.Skip("SKIPPED: there is no cgroup v2 here")
	}
	var over atomic.Bool
	var trimming sync.WaitGroup
	trimming.Go(func() {
		for !over.Load() {
			groups, _ := filepath.Glob(cgroupRoot() + "/*-trimmed")
			for _, dir := range groups {
				_ = os.Remove(dir) // one that is in use stays
			}
		}
	})
	defer trimming.Wait()
	defer over.Store(true)
	for range 200 {
		p := process{file: "/bin/true", tag: "trimmed", stdout: io.Discard, stderr: io.Discard}
		if e, err := p.run(t.Context()); err != nil || e != (ended{}) {
			t.Fatalf("%+v, %v", e, err)
		}
	}
}
