package readiness

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/internal/finding"
)

// checkMount looks at a Filesystem resource without opening its device, which another node may be using.
func (c *check) checkMount(ctx context.Context) {
	if c.here {
		return
	}
	device, fstype, options := c.param("device", ""), c.param("fstype", ""), strings.Split(c.param("options", ""), ",")
	bind := slices.Contains(options, "bind") || slices.Contains(options, "rbind")
	for _, tag := range [][2]string{{"UUID=", "uuid"}, {"-U", "uuid"}, {"LABEL=", "label"}, {"-L", "label"}} {
		if value, ok := strings.CutPrefix(device, tag[0]); ok {
			// udev has not seen a file system that another node made after this one booted.
			if device = filepath.Join("/dev/disk/by-"+tag[1], strings.Trim(value, ` "`)); !exists(device) {
				if !c.waits(device, c.provider(device)) {
					c.findDevice(ctx, strings.ToUpper(tag[1])+"="+strings.Trim(value, ` "`))
				}
				device = ""
			}
		}
	}
	if filepath.IsAbs(device) && !strings.HasPrefix(device, "//") && (bind || below(device, "/dev") || !slices.Contains([]string{"ceph", "lustre", "tmpfs", "overlay"}, fstype)) &&
		!c.waits(device, c.covering(device)) && !exists(device) && !c.waits(device, c.provider(device)) {
		c.fault(finding.CannotMount, "attach the disk to this node, or order the resource after the one that provides it", "the device %s does not exist", device)
	}
	if !bind && fstype != "" && fstype != "none" && fstype != "auto" && !strings.Contains(fstype, ",") {
		c.needFilesystem(ctx, fstype)
	}
	// The agents create a missing mount point.
	if dir := c.directory; dir != "" && !c.waits(dir, c.covering(dir)) {
		if _, mounted := c.host.mounts[dir]; mounted {
			return
		}
		above := nearest(dir)
		if st, err := os.Stat(above); err == nil && !st.IsDir() && !bind {
			c.fault(finding.CannotMount, "move the file away", "the mount point %s is unusable: %s is not a directory", dir, above)
		} else if above != dir && unix.Access(above, unix.W_OK) == unix.EROFS {
			c.fault(finding.CannotMount, "create the directory", "the mount point %s does not exist, and %s is read-only", dir, above)
		}
	}
}

func (c *check) findDevice(ctx context.Context, tag string) {
	if _, ok := c.command(ctx, nil, "findfs", tag); !ok {
		c.fault(finding.CannotMount, "attach the disk to this node", "no device has %s", tag)
	}
}

func (c *check) needFilesystem(ctx context.Context, fstype string) {
	base, _, _ := strings.Cut(fstype, ".")
	if _, err := findProgram("mount." + base); err == nil {
		return
	}
	if slices.Contains([]string{"nfs", "nfs4", "glusterfs"}, fstype) {
		c.needProgram("mount." + fstype)
		return
	}
	known, err := os.ReadFile("/proc/filesystems")
	if err != nil || slices.Contains(strings.Fields(string(known)), base) {
		return
	}
	if _, ok := c.command(ctx, nil, "modprobe", "--dry-run", "--quiet", "fs-"+base); !ok {
		c.fault(finding.CannotMount, "install its kernel module, or boot a kernel that has it", "the kernel does not support the file system type %s", fstype)
	}
}
