package mount

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestUnitWhoseDeviceIsGone(t *testing.T) {
	d := &Driver{Journal: new(journal.Journal)}
	for device, want := range map[string]lrmcore.Observation{
		filepath.Join(t.TempDir(), "renamed.img"): lrmcore.Unobserved,
		"/dev/removed": lrmcore.UnitEmpty,
	} {
		for _, unit := range []lrmcore.Op{{Device: device}, {Devices: map[string]string{device: "/srv/none"}}} {
			if seen, _ := d.ObserveDevices(t.Context(), &unit, lrmcore.UnitEmpty); seen != want {
				t.Errorf("%+v: %v, want %v", unit, seen, want)
			}
		}
	}
}
