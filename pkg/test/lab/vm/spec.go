package vm

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm/guest"
)

// Spec describes a machine. The zero value is one without network and disk.
type Spec struct {
	// Name is the host name; empty means "machine".
	Name string
	// Memory is in megabytes; 0 means 224.
	Memory int
	// Modules are loaded at boot, in this order, each after what it needs. A name may
	// be a pattern, such as ip_vs_*.
	Modules []string
	// Loadable are modules that modprobe, or the kernel by itself, finds when they are
	// wanted. Patterns are allowed.
	Loadable []string
	// Files maps paths in the machine to files outside; their modes stay.
	Files map[string]string
	// Symlinks maps paths in the machine to what they point to.
	Symlinks map[string]string
	// Texts maps paths in the machine to contents. A text that begins with "#!" is
	// executable, the others have mode 0600.
	Texts map[string]string
	// Programs of this computer are copied with their shared libraries to the places
	// where they are here. What is not there is one of busybox's.
	Programs []string
	// Packages are those of Debian whose files the machine has; they are fetched, not
	// installed here. Libraries that are in none of them are taken from this computer.
	Packages []string
	// Systemd makes Debian's systemd the first process instead of busybox's init.
	Systemd bool
	// Links are the interfaces, eth0 first, on segments of Lab.
	Links []lab.Link
	Lab   *lab.Lab
	// Sysctls are settings by their path below /proc/sys.
	Sysctls map[string]string
	// Serial are the devices outside that are /dev/ttyS0 to /dev/ttyS2, such as the ends of
	// a [lab.Serial].
	Serial []string
	// Disk is the size in megabytes of a disk with /etc/ha.d, /var/lib and /var/log, which
	// is all that survives a reset; 0 means none.
	Disk int
	// DataDisk is the size in megabytes of a second, empty disk, /dev/vdb. It needs Disk.
	DataDisk int
	// Dir takes the machine's console, disk and the output of its programs; empty
	// means a new directory, which Close removes.
	Dir string
}

// Defaults and limits of a machine.
const (
	defaultMemory = 224
	// consolePort is the serial port of the kernel's console; those before it are for
	// cables.
	consolePort = 3
)

// diskDirs are kept on the disk, as on that of a node.
var diskDirs = []string{"/etc/ha.d", "/var/lib", "/var/log"}

// config returns what the machine is to set up, but for the modules.
func (s *Spec) config() guest.Config {
	c := guest.Config{Name: s.Name, Sysctls: s.Sysctls}
	if s.Disk > 0 {
		c.Disk = diskDirs
	}
	for _, l := range s.Links {
		link := guest.Link{MAC: lab.MAC(s.Name, l.Name).String(), Name: l.Name}
		if l.Addr.IsValid() {
			link.Addr = l.Addr.String()
		}
		c.Links = append(c.Links, link)
	}
	return c
}

// inittab is for busybox's init, the first process.
const inittab = `::once:/lab/guest
::ctrlaltdel:/sbin/reboot
::shutdown:/bin/sync
::shutdown:/bin/umount -a -r
`

// texts are files that every machine has unless the specification has them.
func (s *Spec) texts() map[string]string {
	return map[string]string{
		"/etc/inittab":  inittab,
		"/etc/hostname": s.Name + "\n",
		"/etc/hosts":    "127.0.0.1 localhost\n",
		"/etc/passwd":   "root:x:0:0:root:/root:/bin/sh\ndaemon:x:1:1::/:/bin/false\nhacluster:x:90:90::/var/lib/heartbeat:/bin/false\nnobody:x:65534:65534::/:/bin/false\n",
		"/etc/group":    "root:x:0:\ndaemon:x:1:\nhaclient:x:90:\nnogroup:x:65534:\n",
	}
}

// image writes the first file system of the machine.
func (s *Spec) image(k kernel, file string) (err error) {
	program, err := guestProgram()
	if err != nil {
		return err
	}
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	defer f.Close()
	a := newArchive(f)
	for _, d := range []string{"bin", "sbin", "lib", "lib64"} {
		a.dir("/usr/" + d)
		a.link("/"+d, "usr/"+d)
	}
	for _, d := range []string{"/proc", "/sys", "/dev", "/run", "/tmp", "/root", "/var/lib", "/var/log", "/var/run", "/mnt"} {
		a.dir(d)
	}
	a.link("/var/lock", "/run/lock")
	a.device("/dev/console", 5, 1)
	for _, name := range slices.Sorted(maps.Keys(s.Texts)) {
		a.text(name, s.Texts[name], textMode(s.Texts[name]))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Files)) {
		a.file(name, s.Files[name])
	}
	for _, name := range slices.Sorted(maps.Keys(s.Symlinks)) {
		a.link(name, s.Symlinks[name])
	}
	a.file("/lab/guest", program)
	if s.Systemd {
		s.systemd(a)
	}
	if err := s.addModules(a, k); err != nil {
		return err
	}
	if err := s.addPackages(a); err != nil {
		return err
	}
	if err := s.addPrograms(a); err != nil {
		return err
	}
	texts := s.texts()
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		a.text(name, texts[name], 0o644)
	}
	for _, name := range []string{"/etc/services", "/etc/protocols"} {
		if exists(name) {
			a.file(name, name)
		}
	}
	return a.close()
}

func textMode(text string) os.FileMode {
	if strings.HasPrefix(text, "#!") {
		return 0o755
	}
	return 0o600
}

// addModules adds the modules, what modprobe needs to find them, and the
// configuration that names those to load.
func (s *Spec) addModules(a *archive, k kernel) error {
	boot := []string{"virtio_pci", "virtio_console"}
	if len(s.Links) > 0 {
		boot = append(boot, "virtio_net")
	}
	if s.Disk > 0 {
		boot = append(boot, "virtio_blk")
	}
	expand := func(to, patterns []string) ([]string, error) {
		for _, p := range patterns {
			names, err := k.modules.matching(p)
			if err != nil {
				return nil, err
			}
			to = append(to, names...)
		}
		return to, nil
	}
	boot, err := expand(boot, s.Modules)
	if err != nil {
		return err
	}
	load, err := k.modules.closure(boot)
	if err != nil {
		return err
	}
	loadable, err := expand(boot, s.Loadable)
	if err != nil {
		return err
	}
	all, err := k.modules.closure(loadable)
	if err != nil {
		return err
	}
	root := "/lib/modules/" + k.release + "/"
	at := func(m module) string {
		rel, _ := filepath.Rel(k.modules.dir, m.file)
		return rel
	}
	c := s.config()
	for _, m := range load {
		c.Modules = append(c.Modules, root+at(m))
	}
	for _, m := range all {
		a.file(root+at(m), m.file)
	}
	dep, alias := tables(all, at)
	a.text(root+"modules.dep", dep, 0o644)
	a.text(root+"modules.alias", alias, 0o644)
	a.text(root+"modules.symbols", "", 0o644)
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	a.text(guest.ConfigFile, string(text), 0o644)
	return nil
}
