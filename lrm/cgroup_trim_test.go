package lrm

import (
	"io"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/lrm/cgroup"
)

// systemd removes the empty control groups of a unit whose main process has died.
func TestScriptsRunWhileEmptyGroupsAreRemoved(t *testing.T) {
	needCgroups(t)
	root := cgroup.Own().Child("quorate-trimmed")
	defer root.Remove()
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
		p := process{file: "/bin/true", place: placement{parent: root.Child("r1"), name: "stop-1"}, stdout: io.Discard, stderr: io.Discard}
		if e, err := p.run(t.Context()); err != nil || e != (ended{}) {
			t.Fatalf("%+v, %v", e, err)
		}
	}
}
