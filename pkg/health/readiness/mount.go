package readiness

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/finding"
)

// checkMount looks at a Filesystem resource without writing to its device, which another node may be using.
func (c *check) checkMount(ctx context.Context) {
	if !c.provides {
		c.needOptions()
	}
	if c.here {
		c.describeVolume(ctx)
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
	if !bind && filepath.IsAbs(device) && c.ok() && c.covering(device) == nil {
		c.needDevice(ctx, device, fstype, options)
	}
	if !bind && fstype != "" && fstype != "none" && fstype != "auto" && !strings.Contains(fstype, ",") {
		c.needFilesystem(ctx, fstype)
	}
	// The agents create a missing mount point.
	if dir := c.directory; dir != "" && !c.waits(dir, c.covering(dir)) {
		if m, mounted := c.host.mounts[dir]; mounted {
			if m.fstype != "autofs" && !m.isOf(c.param("device", "")) && c.vacant() && !c.Offline && !slices.ContainsFunc(c.resources, func(o *resource) bool { return o != c.resource && o.directory == dir }) {
				c.fault(finding.CannotMount, c.say("umount %s", dir), "the mount point %s is in use: %s is mounted there", dir, m.source)
			}
			return
		}
		above := nearest(dir)
		if target, err := os.Readlink(dir); err == nil && !exists(dir+"/") && filepath.IsAbs(target) && !c.waits(target, c.provider(target)) {
			c.fault(finding.CannotMount, "create the directory, or remove the link", "the mount point %s is a link to %s, which is no directory", dir, target)
		} else if st, err := os.Stat(above); err == nil && !st.IsDir() && !bind {
			c.fault(finding.CannotMount, "move the file away", "the mount point %s is unusable: %s is not a directory", dir, above)
		} else if above != dir && unix.Access(above, unix.W_OK) == unix.EROFS {
			c.fault(finding.CannotMount, "create the directory", "the mount point %s does not exist, and %s is read-only", dir, above)
		}
	}
}

// diskTypes are the file systems that need a block device, by the family whose signature they accept.
var diskTypes = map[string]string{"ext2": "ext", "ext3": "ext", "ext4": "ext", "xfs": "xfs", "btrfs": "btrfs", "vfat": "vfat", "gfs2": "gfs2", "ocfs2": "ocfs2", "f2fs": "f2fs", "jfs": "jfs"}

// needDevice checks that what is at the path of a device can be mounted.
func (c *check) needDevice(ctx context.Context, device, fstype string, options []string) {
	var st unix.Stat_t
	if diskTypes[fstype] == "" && fstype != "" && fstype != "auto" || unix.Stat(device, &st) != nil ||
		c.waits(device, c.firstAbsent(func(p *resource) bool { return p.opaque() || slices.Contains(providesDevices, p.op.Type) })) {
		return
	}
	option := func(name string) bool {
		return slices.ContainsFunc(options, func(o string) bool { return o == name || strings.HasPrefix(o, name+"=") })
	}
	const remedy = "attach the disk to this node, as on the others"
	switch kind := st.Mode & unix.S_IFMT; {
	case kind == unix.S_IFDIR:
		c.fault(finding.CannotMount, remedy, "the device %s is a directory, not a block device", device)
		return
	case kind == unix.S_IFREG && option("loop"):
	case kind != unix.S_IFBLK:
		c.fault(finding.CannotMount, remedy, "the device %s is not a block device", device)
		return
	default:
		block, plain := plainDisk(&st)
		if !plain {
			return
		}
		if ro, _ := os.ReadFile(block + "/ro"); string(ro) == "1\n" && !option("ro") {
			c.fault(finding.CannotMount, c.say("blockdev --setrw %s", device), "the device %s is read-only", device)
		}
	}
	if !c.mayReadDevices() || option("offset") {
		return
	}
	if found, ok := c.signature(ctx, device); ok && found != "" && diskTypes[fstype] != "" && diskTypes[found] != diskTypes[fstype] {
		c.fault(finding.CannotMount, "attach the right disk, or correct the parameter fstype", "the device %s holds %s, not %s", device, found, fstype)
	} else if !ok && found == "" && diskTypes[fstype] != "" && readable(device) {
		c.fault(finding.CannotMount, remedy, "the device %s holds no file system", device)
	}
}

// readable tells a blank device from one that is reserved by another node.
func readable(device string) bool {
	f, err := os.Open(device)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = f.Read(make([]byte, 512))
	return err == nil || err == io.EOF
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
