package lrm

import (
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestStartedFenceDeviceOutlastsARestart(t *testing.T) {
	for starting, want := range map[bool]int{false: lrmcore.OK, true: lrmcore.NotRunning} {
		r, device := newRig(t, nil), lrmcore.Op{Resource: "f", Class: "stonith", Type: "fence_none", Name: "monitor"}
		r.inheritDevices([]lrmcore.Leftover{{Op: device, Active: true, InFlight: starting}})
		if got := r.do(device).RC; got != want {
			t.Errorf("its start was under way: %v; the probe returns %d", starting, got)
		}
	}
}
