package readiness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/finding"
)

// plainDisk returns the directory of a block device in sysfs, and whether the device may be opened.
// An open volume cannot be deactivated, and an open DRBD device changes what its peer may do.
func plainDisk(st *unix.Stat_t) (block string, ok bool) {
	block = fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(uint64(st.Rdev)), unix.Minor(uint64(st.Rdev)))
	name := filepath.Base(resolve(block))
	return block, st.Mode&unix.S_IFMT == unix.S_IFBLK && slices.ContainsFunc([]string{"sd", "vd", "xvd", "nvme", "loop"}, func(p string) bool { return strings.HasPrefix(name, p) })
}

// mayReadDevices is false where a resource provides devices: nobody else opens those, so that its stop cannot fail.
func (c *check) mayReadDevices() bool {
	_, err := findProgram("blkid")
	return err == nil && !slices.ContainsFunc(c.resources, func(p *resource) bool { return slices.Contains(providesDevices, p.op.Type) })
}

// signature reads the type of the file system on a device, and notes its UUID for the comparison of nodes.
func (c *check) signature(ctx context.Context, device string) (fstype string, ok bool) {
	output, ok := c.command(ctx, nil, "blkid", "-p", "-o", "export", "-s", "TYPE", "-s", "UUID", device)
	for line := range strings.Lines(output) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), "="); {
		case name == "TYPE":
			fstype = value
		case name == "UUID" && c.compared && !c.Offline:
			c.Setup = &finding.Setup{Resource: c.id, Active: c.provides, UUID: c.say("%.64s", value)}
		}
	}
	return fstype, ok || output != "" && fstype == ""
}

// describeVolume notes the UUID of the file system that is mounted here. It is read once for each mount.
func (c *check) describeVolume(ctx context.Context) {
	m, mounted := c.host.mounts[c.mountPoint(c.resource)]
	if !c.provides || !c.compared || !mounted || diskTypes[m.fstype] == "" {
		return
	}
	var st unix.Stat_t
	if c.Setup = c.previous().Setup; c.Setup == nil && unix.Stat(m.source, &st) == nil && c.mayReadDevices() && c.firstOpaque() == nil {
		if _, ok := plainDisk(&st); ok {
			c.signature(ctx, m.source)
		}
	}
}

// firstOpaque returns a direct predecessor of unknown effect, which may have brought the device.
func (r *resource) firstOpaque() *resource {
	if i := slices.IndexFunc(r.needs, (*resource).opaque); i >= 0 {
		return r.needs[i]
	}
	return nil
}

// genericOptions are those that mount(8) takes for itself or turns into flags, each also with "no" before it.
var genericOptions = strings.Fields(`defaults auto user users owner group fail _netdev comment loop offset sizelimit encryption helper uhelper
	ro rw exec suid dev sync async dirsync remount bind rbind move silent loud mand atime diratime relatime strictatime lazytime iversion symfollow sub
	shared rshared slave rslave private rprivate unbindable runbindable context fscontext defcontext rootcontext seclabel`)

// needOptions has the kernel parse the options of a file system. That touches no device and mounts nothing.
func (c *check) needOptions() {
	fstype, options := c.param("fstype", ""), c.param("options", "")
	if options == "" || diskTypes[fstype] == "" || strings.Contains(options, `"`) || slices.Contains(strings.Split(options, ","), "bind") {
		return
	}
	// A helper may know more options, and the question would load a missing module.
	known, _ := os.ReadFile("/proc/filesystems")
	if _, err := findProgram("mount." + fstype); err == nil || !slices.Contains(strings.Fields(string(known)), fstype) {
		return
	}
	fd, err := unix.Fsopen(fstype, unix.FSOPEN_CLOEXEC)
	if err != nil {
		return
	}
	defer unix.Close(fd)
	for option := range strings.SplitSeq(options, ",") {
		name, value, assigns := strings.Cut(option, "=")
		switch {
		case name == "", slices.Contains(genericOptions, strings.TrimPrefix(name, "no")), strings.HasPrefix(strings.ToLower(name), "x-"), strings.HasPrefix(name, "verity."),
			strings.Contains(value, "/"), name == "uid", name == "gid": // the kernel would open a path, and mount(8) resolves names
			continue
		case assigns:
			err = unix.FsconfigSetString(fd, name, value)
		default:
			err = unix.FsconfigSetFlag(fd, name)
		}
		if err == unix.EINVAL {
			c.fault(finding.CannotMount, "correct the parameter options", "the kernel rejects the mount option %s for %s", option, fstype)
			return
		}
	}
}
