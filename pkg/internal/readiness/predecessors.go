package readiness

import (
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/internal/finding"
)

// What a resource provides is known by the type of its agent. Any other may provide anything.
var (
	providesNothing = strings.Fields("Dummy Stateful Delay MailTo portblock ping pingd SendArp Track LVS LVSSyncDaemonSwap ldirectord mon sfex ethmonitor")
	providesDevices = strings.Fields("drbd drbddisk drbdupper LVM LVM-activate lvmlockd iscsi crypt mdraid Raid1 vdo-vol sg_persist mpathpersist")
)

// opaque reports whether it is unknown what a resource's start brings into being.
func (r *resource) opaque() bool {
	_, known := services[strings.TrimSuffix(r.op.Type, ".service")]
	known = known && !slices.Contains([]string{"anything", "docker", "podman"}, r.op.Type) // which run any program
	return !known && !r.address.IsValid() && r.directory == "" && !slices.Contains(providesNothing, r.op.Type) && !slices.Contains(providesDevices, r.op.Type)
}

func (c *check) firstAbsent(is func(*resource) bool) *resource {
	if i := slices.IndexFunc(c.absent, is); i >= 0 {
		return c.absent[i]
	}
	return nil
}

// mounter returns an absent predecessor that may bring files.
func (c *check) mounter() *resource {
	return c.firstAbsent(func(p *resource) bool { return p.directory != "" || p.opaque() })
}

// neededByAgent returns an absent predecessor without which validate-all may fail.
func (c *check) neededByAgent() *resource {
	for _, value := range c.op.Params {
		if p := c.covering(value); p != nil {
			return p
		}
	}
	return c.firstAbsent(func(p *resource) bool {
		switch {
		case c.address.IsValid():
			return false // checkAddress has decided
		case p.address.IsValid():
			return c.op.Type == "Route" || c.op.Type == "IPsrcaddr"
		}
		return !slices.Contains(providesNothing, p.op.Type)
	})
}

// covering returns the file system of the cluster that holds a path and is not mounted here.
func (c *check) covering(path string) *resource {
	if !filepath.IsAbs(path) {
		return nil
	}
	var real string
	for _, p := range c.resources {
		if p.directory == "" || p.provides || p == c.resource {
			continue
		}
		if real == "" {
			real = resolve(path)
		}
		if (below(path, p.directory) || below(real, p.directory) || slices.Contains(c.absent, p) && below(real, resolve(p.directory))) &&
			// A file system that is mounted later does not hide the mount point of an earlier one.
			(c.directory == "" || slices.Contains(c.absent, p)) {
			return p
		}
	}
	return nil
}

// provider returns the predecessor that may create a missing path.
func (c *check) provider(path string) *resource {
	if p := c.covering(path); p != nil {
		return p
	}
	real := resolve(path)
	if slices.ContainsFunc([]string{"/usr/bin", "/usr/sbin", "/usr/lib", "/bin", "/sbin"}, func(dir string) bool { return below(real, dir) }) {
		return nil
	}
	return c.firstAbsent(func(p *resource) bool {
		return p.opaque() || below(real, "/dev") && slices.Contains(providesDevices, p.op.Type)
	})
}

// excused reports whether the output of a failed test names something that only a start
// brings: a floating address, a file on the shared disk, or a directory below /run.
func (c *check) excused(what, output string) bool {
	for _, word := range strings.FieldsFunc(output, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'`()[]<>,;=", r) }) {
		word = strings.TrimRight(word, ".:")
		before, _, _ := strings.Cut(word, ":")
		if c.waits(what, c.covering(before)) {
			return true
		}
		if filepath.IsAbs(before) && below(resolve(before), "/run") && !exists(before) {
			c.unknown(finding.NotCheckable, "%s needs %s, which a start may create", what, before)
			return true
		}
		for _, text := range []string{word, before} {
			if ip, err := netip.ParseAddr(text); err == nil {
				if i := slices.IndexFunc(c.resources, func(p *resource) bool { return p.address == ip && !p.provides }); i >= 0 {
					return c.waits(what, c.resources[i])
				}
			}
		}
	}
	return c.waits(what, c.firstAbsent((*resource).opaque))
}

// includedFrom returns the absent file system from which a configuration takes files, by an
// include or a link. A test without those files may fail at any line.
func (c *check) includedFrom(config string) (p *resource) {
	if c.mounter() == nil || config == "" {
		return nil
	}
	readConfig(config, func(words []string) {
		if len(words) > 1 && isInclude(words[0]) && p == nil {
			p = c.covering(words[1])
		}
	})
	left := maxFiles
	_ = filepath.WalkDir(filepath.Dir(config), func(path string, e fs.DirEntry, err error) error {
		if left--; left < 0 || p != nil {
			return fs.SkipAll
		}
		if err == nil && e.Type()&fs.ModeSymlink != 0 {
			p = c.covering(path)
		}
		return nil
	})
	return p
}

// sharesState reports whether a parameter leads to files that another node may use. A probe
// would then see that node's state, and might remove its pid file as stale.
func (c *check) sharesState() bool {
	for _, value := range c.op.Params {
		if !filepath.IsAbs(value) {
			continue
		}
		var st unix.Statfs_t
		const gfs2, cifs, smb2 = 0x01161970, 0xff534d42, 0xfe534d42
		if c.covering(value) != nil || unix.Statfs(nearest(value), &st) == nil &&
			slices.Contains([]uint32{unix.NFS_SUPER_MAGIC, unix.OCFS2_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC, unix.FUSE_SUPER_MAGIC, gfs2, cifs, smb2}, uint32(st.Type)) {
			return true
		}
	}
	return false
}

func below(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// resolve follows the links of a path, also those that lead nowhere.
func resolve(path string) string {
	done, todo := "/", strings.Split(path, "/")
	for links := 0; len(todo) > 0; {
		next := filepath.Join(done, todo[0])
		todo = todo[1:]
		target, err := os.Readlink(next)
		if err != nil || links >= 40 {
			done = next
			continue
		}
		if links++; filepath.IsAbs(target) {
			done = "/"
		}
		todo = append(strings.Split(target, "/"), todo...)
	}
	return done
}
