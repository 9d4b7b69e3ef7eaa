package agents

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// mountAgent is the agent Filesystem; by force its filesystem is taken away by
// [filesystem].
type mountAgent struct {
	standard
	filesystem
}

func newFilesystem() *mountAgent {
	a := &mountAgent{}
	a.standard = standard{
		separate: true,
		meta: metaData{
			name: "Filesystem", shortdesc: "Manages filesystem mounts",
			longdesc: "Mounts a filesystem on a directory and unmounts it again, with the processes that use it ended before where needed.",
			params: []metaParam{
				{name: "device", typ: "string", required: true, shortdesc: "Block device", longdesc: "What to mount: a block device, LABEL=, UUID=, a server's export, or a word for filesystems without a device."},
				{name: "directory", typ: "string", required: true, unique: true, shortdesc: "Mount point", longdesc: "Mount point. It is made when it does not exist."},
				{name: "fstype", typ: "string", def: "auto", shortdesc: "Filesystem type", longdesc: "Filesystem type. With auto, mount finds it."},
				{name: "options", typ: "string", shortdesc: "Options", longdesc: "Options of mount -o; bind and loop among them."},
				{name: "statusfile_prefix", typ: "string", def: ".Filesystem_status/", shortdesc: "Status file prefix", longdesc: "Where below the mount point a monitor of level 20 writes its file."},
				{name: "run_fsck", typ: "string", def: "auto", shortdesc: "Whether to check the filesystem", longdesc: "auto: before mounting, for types that keep no journal. force: before mounting, for every type. no: never."},
				{name: "fast_stop", typ: "boolean", def: "no", shortdesc: "Fast stop", longdesc: "Whether processes are killed at once, not asked to end before."},
				{name: "force_clones", typ: "boolean", def: "false", shortdesc: "Allow a clone of any type", longdesc: "Whether a filesystem may be mounted on several nodes at a time although its type is not made for it."},
				{name: "force_unmount", typ: "string", def: "true", shortdesc: "End the processes that use it", longdesc: "true: processes that use the filesystem are ended before it is unmounted. safe: the same, without asking the kernel for what may block. false: a busy filesystem makes the stop fail."},
			},
			actions: usualActions("60s", "60s", "40s", "20s"),
		},
		args:  []string{"device", "directory", "fstype", "options"},
		check: checkMount,
		actions: map[string]action{
			"start": mountStart, "stop": mountStop, "monitor": mountMonitor, "validate-all": mountValidate, "notify": func(context.Context, *request) error { return nil },
		},
	}
	return a
}

// clusterTypes are filesystems that several nodes may mount.
var clusterTypes = []string{"ocfs2", "gfs", "gfs2", "nfs", "nfs4", "glusterfs", "ceph", "cifs", "smbfs", "none", "lustre", "cvfs", "tmpfs", "overlay"}

// journals are types whose mount repairs them.
var journals = []string{"ext3", "ext4", "reiserfs", "xfs", "jfs", "btrfs", "bcachefs", "f2fs", "vxfs", "zfs", "ocfs2", "gfs", "gfs2", "lustre",
	"nfs", "nfs4", "cifs", "smbfs", "glusterfs", "ceph", "tmpfs", "overlay", "none", "squashfs", "erofs", "iso9660"}

// mountPoint is the directory as the kernel names it: without links, which it
// resolves itself when mounting.
func mountPoint(c *request) string {
	dir := filepath.Clean(c.str("directory"))
	if mounted, _ := isMounted(dir); mounted { // then it is no link, and a look at it could wait for a hung server
		return dir
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		return real
	}
	return dir
}

func checkMount(c *request) error {
	dir := c.str("directory")
	if !filepath.IsAbs(dir) || filepath.Clean(dir) == "/" {
		return badSpec("directory=%q is not the mount point of a resource: give an absolute path below /", dir)
	}
	if slices.Contains(systemDirs, filepath.Clean(dir)) {
		return badSpec("directory=%q belongs to the system, and the cluster itself needs it: mount below it or elsewhere", dir)
	}
	switch v := c.str("run_fsck"); v {
	case "auto", "force", "no":
	default:
		return badSpec("run_fsck=%q is not auto, force or no", v)
	}
	if v := c.str("force_unmount"); !isTrue(v) && !isFalse(v) && v != "safe" {
		return badSpec("force_unmount=%q is not true, safe or false", v)
	}
	if c.Params["CRM_meta_clone"] != "" && !slices.Contains(clusterTypes, c.str("fstype")) && !c.yes("force_clones") {
		return badSpec("a clone would mount %s, a filesystem of type %s, on several nodes and destroy it; force_clones=true says that this cannot be", c.str("device"), c.str("fstype"))
	}
	return nil
}

// systemDirs must be neither covered by a mount nor cleared of their users by a stop.
var systemDirs = []string{"/bin", "/dev", "/etc", "/lib", "/proc", "/run", "/sbin", "/sys", "/usr", "/var", "/var/lib", "/var/run"}

func mountValidate(context.Context, *request) error { return nil }

// bindOf tells whether directories are joined rather than a device mounted.
func bindOf(c *request) bool {
	opts := strings.Split(c.str("options"), ",")
	return slices.Contains(opts, "bind") || slices.Contains(opts, "rbind")
}

// deviceless tells whether the device is a word only.
func deviceless(c *request) bool {
	dev := c.str("device")
	return bindOf(c) || !strings.HasPrefix(DevicePath(dev), "/")
}

func mountStart(ctx context.Context, c *request) error {
	dir, dev := mountPoint(c), c.str("device")
	m, mounted, err := mountedOn(dir)
	if err != nil {
		return err
	}
	if err := refuseForeign(ctx, c, m); err != nil {
		return err
	}
	if mounted {
		c.info("Filesystem %s is already mounted.", dir)
		return nil
	}
	node := dev
	if t, ok := parseTag(dev); ok {
		if node, err = t.only(ctx); err != nil {
			return err
		}
		dev = t.String() // mount and fsck know which of several paths to take
	} else if !deviceless(c) {
		st, err := os.Stat(dev)
		if err != nil {
			return notInstalled("there is no device %s on this node: %v", dev, err)
		}
		block := st.Mode()&os.ModeDevice != 0 && st.Mode()&os.ModeCharDevice == 0
		if !block && !(st.Mode().IsRegular() && strings.Contains(c.str("options"), "loop")) {
			return notInstalled("%s is neither a block device nor, with the option loop, a file", dev)
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("mount point: %w", err)
	}
	if err := fsck(ctx, c, dev, node); err != nil {
		return err
	}
	// mount(8) rather than mount(2), as it finds labels, loop devices and the
	// helpers of network filesystems.
	args := []string{"mount"}
	if t := c.str("fstype"); t != "none" && t != "auto" && !bindOf(c) {
		args = append(args, "-t", t)
	}
	if o := c.str("options"); o != "" {
		args = append(args, "-o", o)
	}
	if _, err := c.command(ctx, append(args, dev, dir)...); err != nil {
		return fmt.Errorf("mounting %s on %s: %w", dev, dir, err)
	}
	return nil
}

// fsck checks a filesystem before it is mounted. node is a path of dev, which may be a tag.
func fsck(ctx context.Context, c *request, dev, node string) error {
	t := c.str("fstype")
	if t == "auto" && !deviceless(c) {
		out, _ := c.command(ctx, "blkid", "-p", "-s", "TYPE", "-o", "value", node)
		if t = strings.TrimSpace(out); t == "" {
			return nil // mount says what is wrong with the device
		}
	}
	if deviceless(c) || c.str("run_fsck") == "no" || c.str("run_fsck") == "auto" && slices.Contains(journals, t) {
		return nil
	}
	c.info("Starting filesystem check on %s", c.str("device"))
	args := []string{"fsck", "-t", t, "-a", dev}
	if c.str("run_fsck") == "force" {
		args = []string{"fsck", "-t", t, "-f", "-y", dev}
	}
	_, err := c.command(ctx, args...)
	// fsck(8): bits 1 and 2 are errors that are corrected.
	if rc := exitCode(err); rc >= 4 || err != nil && rc < 0 {
		return fmt.Errorf("checking %s: %w", c.str("device"), err)
	}
	return nil
}

// manyMounts is the number of mounts above which a stop does without the helpers of umount(8) for inner ones.
const manyMounts = 20

func mountStop(ctx context.Context, c *request) error {
	dir := mountPoint(c)
	if wasRefused(ctx, c, dir) {
		return nil
	}
	// What is mounted below goes first.
	list, err := mountsBelow(dir)
	if err != nil {
		return err
	}
	for _, m := range list {
		// Starting umount(8) for each of hundreds of bind mounts would outlast a deadline.
		if m != dir && len(list) > manyMounts && unix.Unmount(m, 0) == nil {
			continue
		}
		if err := unmount(ctx, c, m, c.str("force_unmount"), c.yes("fast_stop")); err != nil {
			return err
		}
	}
	return nil
}

// mountsBelow lists the mount points at and below a directory, the innermost
// first, each as often as something is mounted on it.
func mountsBelow(dir string) ([]string, error) {
	var below []mount
	err := eachMount(func(m mount) bool {
		if m.dir == dir || isBelow(m.dir, dir) {
			below = append(below, m)
		}
		return true
	})
	var dirs []string
	for _, m := range unmountOrder(below) {
		dirs = append(dirs, m.dir)
	}
	return dirs, err
}

// unmountOrder lists some mounts, each after those that are mounted on it. Of two on
// the same one, that with the shorter path comes first, because it may hide the other.
func unmountOrder(mounts []mount) (order []mount) {
	slices.SortStableFunc(mounts, func(a, b mount) int { return len(a.dir) - len(b.dir) })
	children, known := map[string][]mount{}, map[string]bool{}
	for _, m := range mounts {
		children[m.parent], known[m.id] = append(children[m.parent], m), true
	}
	var visit func(mount)
	visit = func(m mount) {
		own := children[m.id]
		delete(children, m.id) // a table that changes while it is read can repeat a number
		for _, child := range own {
			if child.id != m.id { // the root of a namespace is its own parent
				visit(child)
			}
		}
		order = append(order, m)
	}
	for _, m := range mounts {
		if !known[m.parent] || m.parent == m.id {
			visit(m)
		}
	}
	return order
}

// termTries and killTries are how often, at least, processes are asked to end and killed,
// a second apart.
const (
	termTries = 3
	killTries = 6
)

// unmount unmounts one mount point, ending who uses it unless force is "false".
func unmount(ctx context.Context, c *request, dir, force string, fast bool) error {
	sig, word := unix.SIGTERM, "TERM"
	patience := time.Now().Add(c.stopPatience(20 * time.Second))
	for try := 0; ; try++ {
		_, err := c.command(ctx, "umount", "-c", dir) // without -c it looks at the directory, whose server may hang
		if err == nil {
			c.info("unmounted %s successfully", dir)
			return nil
		}
		if on, e := isMounted(dir); e == nil && !on {
			return nil
		}
		// A user that cannot or may not be killed often ends by itself, and a failed stop gets the node fenced.
		exhausted := (isFalse(force) || try >= termTries+killTries) && time.Now().After(patience)
		// A process that waits for a hung server is no visible user. Aborting its request is the last resort.
		if exhausted && !isFalse(force) && forceUnmount(c.Env, dir) == nil {
			c.info("unmounted %s by force", dir)
			return nil
		}
		if se := (*specError)(nil); errors.As(err, &se) || exhausted {
			return fmt.Errorf("unmounting %s: %w", dir, err)
		}
		if fast || try >= termTries {
			sig, word = unix.SIGKILL, "KILL"
		}
		var users []user
		if !isFalse(force) {
			users = usersOf(dir)
		}
		// The stop of another resource proves its release only if it is not killed.
		others := c.outsideStops(users)
		if len(others) < len(users) && time.Now().Before(patience) {
			if users = others; len(users) == 0 {
				try--
			}
		}
		for _, u := range users {
			c.info("sending signal %s to %s, which uses %s", word, u.name, dir)
			_ = unix.Kill(u.pid, sig) // gone already is as good
		}
		gone := func() bool { return !slices.ContainsFunc(users, user.runs) }
		if !until(ctx, time.Second, 20*time.Millisecond, gone) && ctx.Err() != nil {
			return fmt.Errorf("unmounting %s: interrupted while processes used it", dir)
		}
		if len(users) == 0 {
			if err := sleep(ctx, 200*time.Millisecond); err != nil {
				return fmt.Errorf("unmounting %s: interrupted while it was busy", dir)
			}
		}
	}
}

func mountMonitor(ctx context.Context, c *request) error {
	dir := mountPoint(c)
	m, ok, err := mountedOn(dir)
	if err != nil {
		return err
	}
	if !ok || c.isProbe() && isForeign(ctx, c, m) {
		return errNotRunning
	}
	if err := wrongDevice(ctx, c, m); err != nil {
		return err
	}
	if under, ok := coveredBy(m); ok && !sameDevice(c.str("device"), m.source) {
		return fmt.Errorf("%s is mounted over %s on %s", m.source, under.source, dir)
	}
	if c.CheckLevel >= 10 && !deviceless(c) {
		if err := readSome(m.source); err != nil {
			return fmt.Errorf("reading %s, mounted on %s: %w", m.source, dir, err)
		}
	}
	if c.CheckLevel >= 20 && !slices.Contains(strings.Split(c.str("options"), ","), "ro") {
		if err := writeSome(dir + "/" + c.str("statusfile_prefix") + c.Instance); err != nil {
			return fmt.Errorf("%s is mounted, but not to be written to: %w", dir, err)
		}
	}
	return nil
}

// sameDevice compares two names of devices.
func sameDevice(a, b string) bool {
	if a == b {
		return true
	}
	x, err1 := os.Stat(a)
	y, err2 := os.Stat(b)
	return err1 == nil && err2 == nil && os.SameFile(x, y)
}

// readSome reads from a device, past the cache where it has one to pass.
func readSome(dev string) error {
	fd, err := unix.Open(dev, unix.O_RDONLY|unix.O_DIRECT|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	_, err = unix.Pread(fd, alignedBlock(4096), 0)
	return err
}

// writeSome writes a file to the disk and reads it back.
func writeSome(file string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_RDWR|os.O_TRUNC|unix.O_SYNC, 0o644)
	if err != nil {
		return err
	}
	text := time.Now().Format(time.RFC3339Nano)
	_, err = f.WriteString(text)
	if e := f.Close(); err == nil {
		err = e
	}
	if err != nil {
		return err
	}
	b, err := readNamed(file)
	if err == nil && string(b) != text {
		err = fmt.Errorf("%s holds something else than was written", file)
	}
	return err
}
