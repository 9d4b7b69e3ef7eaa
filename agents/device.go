package agents

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// ErrDeviceBusy indicates a block device that is mounted somewhere, or still being unmounted.
var ErrDeviceBusy = errors.New("is still in use")

// Device is the block device of a Filesystem resource, or the file behind its loop device.
// Values for the same device are equal.
type Device struct{ path string }

// Path is the name of the device without symbolic links.
func (d Device) Path() string { return d.path }

// DeviceOf returns the device of a Filesystem resource with these parameters. There is none for a
// bind mount, a network file system, a clone, or a device that also holds the system.
func DeviceOf(params map[string]string) (Device, bool) {
	name, dir, options := params["device"], params["directory"], strings.Split(params["options"], ",")
	if name == "" { // of class heartbeat
		name, dir, options = params["1"], params["2"], strings.Split(params["4"], ",")
	}
	if t, ok := parseTag(name); ok {
		// The link is missing without udev, and may lead to another path to the same disk.
		name = cmp.Or(sourceOf(dir), t.link())
	}
	if !filepath.IsAbs(name) || params["CRM_meta_clone"] != "" || slices.Contains(options, "bind") || slices.Contains(options, "rbind") {
		return Device{}, false
	}
	path, err := filepath.EvalSymlinks(name)
	if err != nil {
		return Device{}, false
	}
	d := Device{path}
	nodes, err := d.nodes(false)
	return d, err == nil && !slices.ContainsFunc(mountsOf(nodes), isSystemDir)
}

// DeviceAt returns the device that is mounted on a directory, unless others may have a claim to it:
// it has an older mount, or only a subdirectory or subvolume is mounted.
func DeviceAt(dir string) (Device, bool) {
	source := sourceOf(dir)
	if source == "" || !strings.HasSuffix(mountAt(dir).what, "/") || slices.Index(mountsOf([]string{source}), dir) != 0 {
		return Device{}, false
	}
	// A loop device that ends with the mount may get another file afterwards.
	loop := "/sys/block/" + filepath.Base(source) + "/loop/"
	if ends, _ := os.ReadFile(loop + "autoclear"); string(ends) == "1\n" {
		file, _ := os.ReadFile(loop + "backing_file") // empty if it has ended meanwhile
		source = strings.TrimSuffix(string(file), "\n")
	}
	return DeviceOf(map[string]string{"device": source})
}

// MountedOn reports whether the device is known to be the uppermost mount of a directory.
func (d Device) MountedOn(dir string) bool {
	nodes, _ := d.nodes(false) // one that cannot be found is not known to be
	return among(nodes)(mountAt(dir))
}

func isSystemDir(dir string) bool { return dir == "/" || slices.Contains(systemDirs, dir) }

// sourceOf returns the block device that is mounted on a directory, or "".
func sourceOf(dir string) string {
	m := mountAt(dir)
	if !strings.HasPrefix(m.source, "/dev/") {
		return ""
	}
	return m.source
}

// nodes returns the block devices: the device itself, or the loop devices of a file. Without
// anyName it asks only loop devices whose file has the same name, because one on stalled
// storage does not answer.
func (d Device) nodes(anyName bool) (nodes []string, err error) {
	var file unix.Stat_t
	if err := unix.Stat(d.path, &file); err != nil {
		return nil, err
	}
	switch file.Mode & unix.S_IFMT {
	case unix.S_IFBLK:
		return []string{d.path}, nil
	case unix.S_IFREG:
	default:
		return nil, unix.ENOTBLK
	}
	devices, err := os.ReadDir("/sys/block")
	if err != nil {
		return nil, err
	}
	for _, dev := range devices {
		backing, err := os.ReadFile("/sys/block/" + dev.Name() + "/loop/backing_file")
		name, node := strings.TrimSuffix(string(backing), "\n"), "/dev/"+dev.Name()
		switch {
		case errors.Is(err, os.ErrNotExist): // no loop device, or not attached
			continue
		case name == d.path+" (deleted)": // the file was replaced under its mount
			nodes = append(nodes, node)
			continue
		case !anyName && filepath.Base(name) != filepath.Base(d.path):
			continue
		}
		// The path in sysfs is that of another mount namespace, so the inode decides.
		info, err := loopStatus(node)
		switch {
		case errors.Is(err, unix.ENXIO): // detached meanwhile
		case err != nil:
			return nil, err
		case info.Device == uint64(file.Dev) && info.Inode == file.Ino:
			nodes = append(nodes, node)
		}
	}
	return nodes, nil
}

func loopStatus(node string) (*unix.LoopInfo64, error) {
	fd, err := unix.Open(node, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	return unix.IoctlLoopGetStatus64(fd)
}

// unwritten returns nil unless the device is a file that may be open for writing. The kernel
// grants a read lease only if it is not, by a loop device or by a process, under any name.
func (d Device) unwritten() error {
	if info, err := os.Stat(d.path); err != nil || !info.Mode().IsRegular() {
		return err
	}
	f, err := os.Open(d.path)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK); err != nil {
		return fmt.Errorf("%s may be open for writing: %w", d.path, err)
	}
	_, _ = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK) // a child that is being started shares the descriptor
	return nil
}

// Free returns nil if the device can be opened exclusively, which the kernel refuses until the
// last mount in any namespace is gone and written out. Then the error is [ErrDeviceBusy].
// Any other error means that it is not known.
func (d Device) Free() error {
	nodes, err := d.nodes(d.unwritten() != nil)
	if err != nil {
		return err
	}
	if len(nodes) == 0 {
		return d.unwritten() // asked again, because a loop device may have been detached meanwhile
	}
	for _, node := range nodes {
		fd, err := unix.Open(node, unix.O_RDONLY|unix.O_EXCL|unix.O_CLOEXEC, 0)
		if errors.Is(err, unix.EBUSY) {
			where := "it is being unmounted, or is mounted in another mount namespace"
			if dirs := mountsOf(nodes); len(dirs) > 0 {
				where = "it is mounted on " + strings.Join(dirs, ", ")
			}
			return fmt.Errorf("%s %w: %s", d.path, ErrDeviceBusy, where)
		} else if err != nil {
			return err
		}
		_ = unix.Close(fd)
	}
	return nil
}

// MountPoints returns a path to the file system of the device, and to those of the loop devices
// that are mounted below it, whose files may be on it.
func (d Device) MountPoints() (dirs []string) {
	nodes, _ := d.nodes(false)           // one that cannot be found has none
	table, _ := mountTable("/proc/self") // nor has an unreadable table
	isOwn, uppermost, seen := among(nodes), map[string]string{}, map[string]bool{}
	for _, m := range table {
		uppermost[m.dir] = m.id
	}
	for _, m := range table {
		inner := strings.HasPrefix(m.source, "/dev/loop") && slices.ContainsFunc(dirs, func(dir string) bool { return isBelow(m.dir, dir) })
		if !seen[m.device] && uppermost[m.dir] == m.id && (inner || isOwn(m)) {
			dirs, seen[m.device] = append(dirs, m.dir), true
		}
	}
	return dirs
}

// deviceNumbers returns MAJOR:MINOR of those paths that are block devices.
func deviceNumbers(paths []string) (numbers []string) {
	for _, path := range paths {
		var st unix.Stat_t
		if unix.Stat(path, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK {
			numbers = append(numbers, fmt.Sprintf("%d:%d", unix.Major(uint64(st.Rdev)), unix.Minor(uint64(st.Rdev))))
		}
	}
	return numbers
}

// among returns a test for whether a mount is of one of some block devices. The number decides, because
// a name can mean another device in another namespace. Only Btrfs and its like show none.
func among(nodes []string) func(mount) bool {
	numbers := deviceNumbers(nodes)
	return func(m mount) bool {
		if strings.HasPrefix(m.device, "0:") && strings.HasPrefix(m.source, "/dev/") {
			return slices.ContainsFunc(deviceNumbers([]string{m.source}), func(n string) bool { return slices.Contains(numbers, n) })
		}
		return slices.Contains(numbers, m.device)
	}
}

func isBelow(path, dir string) bool {
	return len(path) > len(dir) && path[len(dir)] == '/' && strings.HasPrefix(path, dir)
}

// mountsOf returns where block devices are mounted, the oldest mount first.
func mountsOf(nodes []string) (dirs []string) {
	isOwn := among(nodes)
	_ = eachMount(func(m mount) bool { // an unreadable table names none
		if isOwn(m) {
			dirs = append(dirs, m.dir)
		}
		return true
	})
	return dirs
}
