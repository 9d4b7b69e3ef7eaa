package lrm

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestStoppedRoleMonitorWithoutItsProgram(t *testing.T) {
	for started, want := range map[bool]int{false: lrmcore.NotRunning, true: lrmcore.ErrInstalled} {
		r := newRig(t, nil)
		r.script("app", "[ $1 != monitor ] || exit 5")
		if started {
			r.do(op("app", "start"))
		}
		monitor := op("app", "monitor")
		monitor.Interval, monitor.TransitionKey = time.Hour, "1:1:7:dc"
		if res := r.do(monitor); res.RC != want {
			t.Errorf("started: %t; code %d, want %d", started, res.RC, want)
		}
	}
}
