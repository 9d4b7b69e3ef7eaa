package agents

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// blockDevices is where the kernel lists its block devices. Tests have another.
var blockDevices = "/sys/block"

// mappedVolumes returns the sorted names of the kernel's devices of a volume group. LVM's own
// commands read the disks, so they hang while those do, and find no group once they are gone.
func mappedVolumes(vg string) (names []string, err error) {
	devices, err := os.ReadDir(blockDevices)
	if err != nil {
		return nil, fmt.Errorf("the active volumes of group %s are unknown: %w", vg, err)
	}
	for _, d := range devices {
		name, err1 := os.ReadFile(filepath.Join(blockDevices, d.Name(), "dm/name"))
		uuid, err2 := os.ReadFile(filepath.Join(blockDevices, d.Name(), "dm/uuid"))
		if err := errors.Join(err1, err2); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		// The name is GROUP-VOLUME, with each hyphen of either doubled.
		volume, ok := strings.CutPrefix(string(name), strings.ReplaceAll(vg, "-", "--")+"-")
		if ok && !strings.HasPrefix(volume, "-") && strings.HasPrefix(string(uuid), "LVM-") {
			names = append(names, strings.TrimSpace(string(name)))
		}
	}
	slices.Sort(names)
	return names, nil
}

// unmapVolumes removes what the kernel still has of a group. A device that is in use stays, and is an error.
func unmapVolumes(ctx context.Context, c *request, vg string) error {
	var refused error
	for before := -1; ; { // one volume may lie on another
		names, err := mappedVolumes(vg)
		if err != nil || len(names) == 0 {
			return err
		}
		if before >= 0 && len(names) >= before {
			return fmt.Errorf("volumes of group %s are active still: %s (%v)", vg, strings.Join(names, ", "), refused)
		}
		before = len(names)
		for _, name := range names {
			if _, err := c.command(ctx, "dmsetup", "remove", name); err != nil {
				refused = err
			}
		}
	}
}
