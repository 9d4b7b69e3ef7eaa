package mount

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/lrm/core"
	"github.com/quorate/quorate/lrm/journal"
)

func TestUnitWhoseDeviceIsGone(t *testing.T) {
	d := &Driver{Journal: new(journal.Journal)}
	for device, want := range map[string]core.Observation{
		filepath.Join(t.TempDir(), "renamed.img"): core.Unobserved,
		"/dev/removed": core.UnitEmpty,
	} {
		for _, unit := range []core.Op{{Device: device}, {Devices: map[string]string{device: "/srv/none"}}} {
			if seen, _ := d.ObserveDevices(t.Context(), &unit, core.UnitEmpty); seen != want {
				t.Errorf("%+v: %v, want %v", unit, seen, want)
			}
		}
	}
}
