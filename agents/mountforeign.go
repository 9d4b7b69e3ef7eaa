package agents

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// The directory of a Filesystem resource may hold another disk, such as one of the node's own.
// The resource does not run there, and must neither use that disk nor unmount it.

// wrongDevice fails if a mount is of another block device than the resource's.
func wrongDevice(ctx context.Context, c *request, m mount) error {
	dev := c.str("device")
	t, tagged := parseTag(dev)
	if strings.HasPrefix(m.source, "/dev/") && (tagged && t.excludes(ctx, m.source) || strings.HasPrefix(dev, "/dev/") && !sameDevice(dev, m.source)) {
		return fmt.Errorf("%s is mounted on %s, not %s", m.source, m.dir, dev)
	}
	return nil
}

// isForeign reports whether a mount is proved to be another file system, which hides no disk. Another
// device is no proof, because several can lead to one disk, as under multipath or DRBD.
func isForeign(ctx context.Context, c *request, m mount) bool {
	if wrongDevice(ctx, c, m) == nil {
		return false
	}
	dev := FindDevice(ctx, c.str("device"))
	if _, covers := coveredBy(m); covers || len(mountsOf([]string{dev})) > 0 {
		return false
	}
	own, mounted := uuidOf(ctx, dev), uuidOf(ctx, m.source)
	return own != "" && mounted != "" && own != mounted
}

// uuidOf returns the UUID of the file system on a device, or "" if none can be read.
func uuidOf(ctx context.Context, dev string) string {
	out, err := new(request).command(ctx, "blkid", "-p", "-u", "filesystem", "-s", "UUID", "-o", "value", dev)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(out)
}

// refuseForeign fails a start on a foreign mount, and notes that mount for the stop that follows. A stop
// cannot judge by itself: the name of a device may have come to lead to another since it was mounted.
func refuseForeign(ctx context.Context, c *request, m mount) error {
	if !isForeign(ctx, c, m) {
		_ = dropState(foreignNote(c)) // one that stays names another mount
		return nil
	}
	return errors.Join(fmt.Errorf("%w: unmount it, or choose another directory", wrongDevice(ctx, c, m)), writeState(foreignNote(c), string(m.identity())))
}

// wasRefused reports whether the last start has refused the present mount of a directory.
func wasRefused(ctx context.Context, c *request, dir string) bool {
	noted, ok, _ := readState(foreignNote(c)) // without it the stop unmounts
	if !ok {
		return false
	}
	m := mountAt(dir)
	return noted == string(m.identity()) && wrongDevice(ctx, c, m) != nil
}

func foreignNote(c *request) string {
	return stateFile(&Env{Instance: c.Instance, RunDir: c.runDir()}, "Filesystem-foreign")
}
