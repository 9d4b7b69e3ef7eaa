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

func TestNodeThatIsBackFromFencingDidNotMerelyRestart(t *testing.T) {
	for want, e := range map[string]fencing.Event{"b was fenced after db had failed there": {Status: fencing.Success}, "the daemon on b restarted": {Status: fencing.Failed}} {
		status := e.Status
		s := cluster(t, 100, "a", "a", "b")
		s.View.Members[1].Incarnation++
		s.Fencing = []fencing.Event{{Index: fencing.Next(nil), Target: "b", Status: status, Action: "reboot", Delegate: "a", Completed: 80, After: "db:1"}}
		if got := watcher(t, "a")(s, Quiet); !strings.Contains(got, want) || status == fencing.Success && strings.Contains(got, "daemon") {
			t.Error(got)
		}
	}
}
