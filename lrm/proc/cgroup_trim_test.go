package proc

import (
	"io"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
)

// systemd removes the empty control groups of a unit whose main process has died.
func TestScriptsRunWhileEmptyGroupsAreRemoved(t *testing.T) {
	root := cgrouptest.New(t).Child("trimmed")
	var over atomic.Bool
	var trimming sync.WaitGroup
	trimming.Go(func() {
		for !over.Load() {
			root.Remove()
		}
	})
	defer trimming.Wait()
	defer over.Store(true)
	for range 200 {
		p := Process{File: "/bin/true", Place: Placement{Parent: root.Child("r1"), Name: "stop-1"}, Stdout: io.Discard, Stderr: io.Discard}
		if e, err := p.Run(t.Context()); err != nil || e != (Ended{}) {
			t.Fatalf("%+v, %v", e, err)
		}
	}
}
