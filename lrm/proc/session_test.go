package proc

import (
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
)

func TestSessionsOfAMarkedService(t *testing.T) {
	users := cgrouptest.New(t)
	user := users.Child("user-1.slice")
	for name, env := range map[string]string{"session-c1.scope": "TAG=1", "session-c2.scope": "TAG=12", "session-3.scope": "TAG=1"} {
		c := exec.Command("sleep", "1000")
		c.Env, c.SysProcAttr = []string{env}, new(syscall.SysProcAttr)
		if _, err := (Placement{Parent: user, Name: name}).Start(c); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Process.Kill(); _ = c.Wait() })
	}
	want := []cgroup.Group{user.Child("session-c1.scope")}
	// The environment appears a moment after the exec.
	var got []cgroup.Group
	for end := time.Now().Add(time.Minute); len(got) == 0 && time.Now().Before(end); {
		got = sessionsIn(users, []Mark{{"limits", "no such limit"}, {"environ", "TAG=1\x00"}})
	}
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
