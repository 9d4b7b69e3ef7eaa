package readiness

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

const (
	// stage is where a sandbox is put together. Every system has it, and no check needs a terminal.
	stage = "/dev/pts"
	// scratchSize bounds what a check may write, in bytes. It is kept in memory.
	scratchSize = 16 << 20
	// maxOverlays bounds the cost of a sandbox on a host with very many mounts.
	maxOverlays = 48
)

// systemDirs are on file systems that the cluster cannot unmount, and no test works without them.
var systemDirs = []string{"/", "/etc", "/usr", "/usr/local", "/var", "/var/lib", "/var/log", "/run", "/tmp"}

// A sandbox is a mount namespace that shows the host's files and throws away what is written to them.
// It has no copy of a mount that the cluster may remove: that would keep the device in use after
// the cluster has given it to another node.
type sandbox struct {
	// directories are the mount points of the cluster.
	directories []string
	// runDir has the sockets of the daemon.
	runDir string
	// blind are the mounts that are left out or are read-only there. [sandbox.run] sets it.
	blind []string
}

// leftOut returns the mount points that the sandbox must not have. Only the disks of the system stay:
// any other may be a second mount of a resource, or may be handed to the cluster at any time.
func (s *sandbox) leftOut(mounts map[string]mount) (out []string) {
	own := map[string]bool{}
	ofCluster := func(dir string) bool {
		return slices.ContainsFunc(s.directories, func(d string) bool { return below(dir, d) })
	}
	for dir, m := range mounts {
		if !ofCluster(dir) && slices.Contains(systemDirs, dir) {
			own[m.source] = true
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(mounts)) {
		m := mounts[dir]
		switch {
		case slices.ContainsFunc(out, func(d string) bool { return below(dir, d) }), ofCluster(dir):
		case slices.Contains(systemDirs, dir), ofKernel(dir), m.fstype == "tmpfs", m.onDisk() && own[m.source]:
			continue
		case m.fstype == "overlay" && strings.Count(dir, "/") == 1: // deeper ones are those of containers
			continue
		}
		out = append(out, dir)
	}
	return out
}

func ofKernel(dir string) bool {
	return below(dir, "/proc") || below(dir, "/sys") || below(dir, "/dev") && !below(dir, "/dev/shm")
}

func (m mount) onDisk() bool { return strings.HasPrefix(m.source, "/dev/") || m.fstype == "zfs" }

// run calls f in a new sandbox. The programs that f starts from its own goroutine are in it too.
// After an error, f has not been called.
func (s *sandbox) run(f func()) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // for good: the thread ends with the goroutine, and the namespace with it
		if unix.Gettid() == os.Getpid() {
			defer runtime.UnlockOSThread() // except for the first thread, which cannot end
			done <- s.run(f)
			return
		}
		mounts, err := s.separate()
		if err == nil {
			err = s.furnish(mounts)
		}
		if err == nil {
			f()
			killLeftovers()
		}
		done <- err
	}()
	return <-done
}

// killLeftovers kills what has detached itself from a check in the sandbox of this thread.
func killLeftovers() {
	own, err := os.Readlink("/proc/thread-self/ns/mnt")
	if host, _ := os.Readlink("/proc/self/ns/mnt"); err != nil || host == "" || host == own {
		return
	}
	for _, pid := range procfs.PIDs() {
		if procfs.Link(pid, "ns/mnt") == own {
			_ = unix.Kill(pid, unix.SIGKILL)
		}
	}
}

// separate gives this thread a mount namespace without the cluster's mounts, and returns the others.
func (s *sandbox) separate() (map[string]mount, error) {
	const thread = "/proc/thread-self"
	mounts, err := readMounts(thread)
	if err != nil {
		return nil, err
	}
	s.blind = s.leftOut(mounts)
	// A new namespace begins with copies of all mounts. For the few system calls until those are gone,
	// an unmount on the host must fail as busy and be repeated, rather than succeed and free nothing.
	for _, dir := range s.blind {
		if mounts[dir].onDisk() {
			if fd, err := unix.Open(dir, unix.O_PATH|unix.O_CLOEXEC, 0); err == nil {
				defer unix.Close(fd)
			}
		}
	}
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return nil, err
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return nil, err
	}
	if now, err := readMounts(thread); err != nil || !maps.Equal(mounts, now) {
		_ = unix.Unmount("/", unix.MNT_DETACH)
		return nil, errors.New("the mounts are changing")
	}
	for _, dir := range s.blind {
		for unix.Unmount(dir, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW) == nil { // mounts may be stacked
		}
		delete(mounts, dir)
	}
	return mounts, nil
}

// furnish makes overlays of the mounts, and changes to the root that they form.
func (s *sandbox) furnish(mounts map[string]mount) error {
	const root = stage + "/root"
	if err := unix.Mount("tmpfs", stage, "tmpfs", 0, "mode=755,size="+strconv.Itoa(scratchSize)); err != nil {
		return err
	}
	if _, ok := mounts["/"]; !ok || os.Mkdir(root, 0o755) != nil {
		return errors.New("the root is not a mount")
	}
	overlays := 0
	for _, dir := range slices.Sorted(maps.Keys(mounts)) {
		var err error
		system := slices.Contains(systemDirs, dir)
		switch {
		case dir == "/proc", dir == "/sys":
			err = unix.Mount(dir, root+dir, "", unix.MS_BIND|unix.MS_REC, "")
		case dir == "/dev": // devices stay writable
			err = bindReadOnly(dir, root+dir)
		case ofKernel(dir):
		default:
			if overlays++; !system && overlays > maxOverlays {
				s.blind = append(s.blind, dir)
			} else if err = overlay(dir, root+dir, stage+"/"+strconv.Itoa(overlays)); err != nil && !system {
				// It is a single file, or of a type that overlays refuse.
				err, s.blind = nil, append(s.blind, dir)
				if bindReadOnly(dir, root+dir) != nil {
					_ = unix.Unmount(root+dir, unix.MNT_DETACH)
				}
			}
		}
		if err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
	}
	// No connection passes through an overlay, and agents ask the daemon, systemd and name services.
	for _, socket := range s.sockets() {
		_ = bindReadOnly(socket, root+socket)
	}
	if err := unix.Chdir(root); err != nil {
		return err
	}
	if err := unix.PivotRoot(".", "."); err != nil {
		return err
	}
	return errors.Join(unix.Unmount(".", unix.MNT_DETACH), unix.Chdir("/"))
}

func bindReadOnly(from, to string) error {
	if err := unix.Mount(from, to, "", unix.MS_BIND, ""); err != nil {
		return err
	}
	return unix.Mount("", to, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, "")
}

// overlay shows a mount at another place, with its flags, and keeps the changes in a new directory.
func overlay(from, to, changes string) error {
	var st unix.Stat_t
	var fs unix.Statfs_t
	if err := errors.Join(unix.Stat(from, &st), unix.Statfs(from, &fs)); err != nil {
		return err
	}
	if st.Mode&unix.S_IFMT != unix.S_IFDIR || strings.ContainsAny(from, `,:\`) {
		return unix.EINVAL
	}
	if err := errors.Join(os.Mkdir(changes, 0o700), os.Mkdir(changes+".work", 0o700), unix.Chown(changes, int(st.Uid), int(st.Gid)), unix.Chmod(changes, st.Mode&0o7777)); err != nil {
		return err
	}
	flags := uintptr(fs.Flags) & (unix.MS_RDONLY | unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC)
	return unix.Mount("overlay", to, "overlay", flags, "lowerdir="+from+",upperdir="+changes+",workdir="+changes+".work")
}

// sockets returns the Unix sockets of this host that have a name in the file system.
func (s *sandbox) sockets() (out []string) {
	names := map[string]bool{}
	table, _ := os.ReadFile("/proc/thread-self/net/unix")
	for line := range strings.Lines(string(table)) {
		if _, name, ok := strings.Cut(line, " /"); ok && len(names) < maxFiles {
			names["/"+strings.TrimSpace(name)] = true
		}
	}
	walk(s.runDir, 3, func(path string, e fs.DirEntry) bool { // these may have been bound under another name
		if e.Type()&fs.ModeSocket != 0 {
			names[path] = true
		}
		return true
	})
	for name := range names {
		if st, err := os.Stat(name); err == nil && st.Mode()&fs.ModeSocket != 0 {
			out = append(out, resolve(name))
		}
	}
	return out
}

// blank replaces a large file of the sandbox with an empty one. Opening it to append would copy it.
func blank(path string) {
	st, err := os.Stat(path)
	if err != nil || !st.Mode().IsRegular() || st.Size() < 64<<10 {
		return
	}
	if path = resolve(path); os.Remove(path) == nil && os.WriteFile(path, nil, 0o600) == nil {
		sys := st.Sys().(*syscall.Stat_t)
		_, _ = os.Chown(path, int(sys.Uid), int(sys.Gid)), os.Chmod(path, st.Mode().Perm())
	}
}
