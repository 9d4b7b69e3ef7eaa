package lrm

import "testing"

func TestStartedFenceDeviceOutlastsARestart(t *testing.T) {
	for starting, want := range map[bool]int{false: OK, true: NotRunning} {
		r, device := newRig(t, nil), Op{Resource: "f", Class: "stonith", Type: "fence_none", Name: "monitor"}
		r.inheritDevices([]Leftover{{Op: device, Active: true, InFlight: starting}})
		if got := r.do(device).RC; got != want {
			t.Errorf("its start was under way: %v; the probe returns %d", starting, got)
		}
	}
}
