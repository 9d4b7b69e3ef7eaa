package events

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/fencing"
)

func TestNodeThatWasFencedDidNotStopAnswering(t *testing.T) {
	see := watcher(t, "a")
	s := cluster(t, 10, "a", "a", "b")
	s.Fencing = []fencing.Event{{Target: "b", Status: fencing.Success, Action: "reboot", Delegate: "a", Completed: 10, After: "db:1"}}
	see(s, Quiet)
	gone := cluster(t, 13, "a", "a")
	gone.Fencing = s.Fencing
	if got := see(gone, Quiet); !strings.Contains(got, "b was fenced after db had failed there") || strings.Contains(got, "stopped answering") {
		t.Error(got)
	}
}
