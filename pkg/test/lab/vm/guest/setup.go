package guest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// path is the search path of everything in the machine; the lab's own files come
// first.
const path = "/lab/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// mounts are the kernel's own file systems, unless they are mounted already: dev by the
// kernel, all by systemd.
var mounts = []struct{ target, kind, data string }{
	{"/proc", "proc", ""}, {"/sys", "sysfs", ""}, {"/dev", "devtmpfs", ""}, {"/dev/pts", "devpts", "ptmxmode=666"},
	{"/dev/shm", "tmpfs", ""}, {"/run", "tmpfs", "mode=755"}, {"/sys/fs/cgroup", "cgroup2", ""},
}

// setup makes the machine what its configuration says.
func setup() (Config, error) {
	var c Config
	b, err := os.ReadFile(ConfigFile)
	if err == nil {
		err = json.Unmarshal(b, &c)
	}
	if err != nil {
		return c, err
	}
	os.Setenv("PATH", path)
	os.Setenv("HOME", "/root")
	for _, m := range mounts {
		if err := os.MkdirAll(m.target, 0o755); err != nil {
			return c, err
		}
		if mounted(m.target) {
			continue
		}
		if err := unix.Mount(m.kind, m.target, m.kind, 0, m.data); err != nil && !errors.Is(err, unix.EBUSY) {
			return c, fmt.Errorf("mount %s: %w", m.target, err)
		}
	}
	if err := os.MkdirAll("/run/lock", 0o755); err != nil {
		return c, err
	}
	if err := unix.Sethostname([]byte(c.Name)); err != nil {
		return c, err
	}
	for _, m := range c.Modules {
		if err := load(m); err != nil {
			return c, err
		}
	}
	if len(c.Disk) > 0 {
		if err := mountDisk(c.Disk); err != nil {
			return c, err
		}
	}
	if err := ip("link", "set", "lo", "up"); err != nil {
		return c, err
	}
	for _, l := range c.Links {
		if err := l.setup(); err != nil {
			return c, err
		}
	}
	for name, value := range c.Sysctls {
		if err := os.WriteFile(filepath.Join("/proc/sys", name), []byte(value), 0o644); err != nil {
			return c, err
		}
	}
	return c, nil
}

// mounted reports whether a directory is the root of a file system.
func mounted(dir string) bool {
	var here, above unix.Stat_t
	return unix.Stat(dir, &here) == nil && unix.Stat(filepath.Dir(dir), &above) == nil && here.Dev != above.Dev
}

func load(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := unix.FinitModule(int(f.Fd()), "", 0); err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("module %s: %w", file, err)
	}
	return nil
}

// diskRoot is where the disk itself is mounted.
const diskRoot = "/disk"

// mountDisk puts directories on the disk, with what they hold at the first boot. It
// waits for the device, which its driver finds in its own time.
func mountDisk(dirs []string) error {
	if err := os.MkdirAll(diskRoot, 0o755); err != nil {
		return err
	}
	if err := eventually("the disk", func() error { return unix.Mount("/dev/vda", diskRoot, "ext4", 0, "") }); err != nil {
		return err
	}
	for _, dir := range dirs {
		kept := diskRoot + dir
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.MkdirAll(filepath.Dir(kept), 0o755)); err != nil {
			return err
		}
		if _, err := os.Stat(kept); err != nil {
			if err := command("cp", "-a", dir, kept); err != nil {
				return err
			}
		}
		if err := unix.Mount(kept, dir, "", unix.MS_BIND, ""); err != nil {
			return fmt.Errorf("%s on the disk: %w", dir, err)
		}
	}
	return nil
}

func (l Link) setup() error {
	mac, err := net.ParseMAC(l.MAC)
	if err != nil {
		return err
	}
	var name string
	err = eventually("the interface "+l.Name, func() error {
		all, err := net.Interfaces()
		for _, i := range all {
			if i.HardwareAddr.String() == mac.String() {
				name = i.Name
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("no interface has the address %s", l.MAC))
	})
	if err != nil {
		return err
	}
	if name != l.Name {
		if err := ip("link", "set", "dev", name, "name", l.Name); err != nil {
			return err
		}
	}
	if l.Addr != "" {
		if err := ip("addr", "add", l.Addr, "broadcast", "+", "dev", l.Name); err != nil {
			return err
		}
	}
	return ip("link", "set", "dev", l.Name, "up")
}

func ip(args ...string) error { return command("ip", args...) }

func command(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, out)
	}
	return nil
}

// eventually tries until it works, for ten seconds of the machine's time.
func eventually(what string, try func() error) error {
	for end := time.Now().Add(10 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		err := try()
		if err == nil {
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("%s did not come: %w", what, err)
		}
	}
}
