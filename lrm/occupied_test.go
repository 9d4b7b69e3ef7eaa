package lrm

import (
	"maps"
	"os/exec"
	"path/filepath"
	"testing"
)

// A copy of an image stands for a second path to a disk: it is another device with the same UUID.
func TestProbeOfASecondPathToAMountedDisk(t *testing.T) {
	r := newRig(t, nil)
	mounted, _ := mountedImage(t, r)
	if out, err := exec.Command("sh", "-ec", `cd "$0"; cp image same; mkfs.ext4 -q other 8M`, r.root).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for device, want := range map[string]int{"other": NotRunning, "same": OK} {
		probe := mounted
		probe.Resource, probe.Name, probe.Params = device, "monitor", maps.Clone(mounted.Params)
		probe.Params["device"] = filepath.Join(r.root, device)
		if res := r.do(probe); res.RC != want {
			t.Errorf("the probe of %s: %d, want %d", device, res.RC, want)
		}
	}
}
