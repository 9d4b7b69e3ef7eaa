package lrm

import (
	"path/filepath"
	"testing"
)

func TestUnitWhoseDeviceIsGone(t *testing.T) {
	r := newRig(t, nil)
	for device, want := range map[string]Observation{
		filepath.Join(t.TempDir(), "renamed.img"): Unobserved,
		"/dev/removed": UnitEmpty,
	} {
		for _, unit := range []Op{{Device: device}, {Devices: map[string]string{device: "/srv/none"}}} {
			if seen, _ := r.observeUnitDevices(t.Context(), &unit, UnitEmpty); seen != want {
				t.Errorf("%+v: %v, want %v", unit, seen, want)
			}
		}
	}
}
