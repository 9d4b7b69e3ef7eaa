package readiness

import (
	"cmp"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/finding"
)

// What a resource provides is known by the type of its agent. Any other may provide anything.
var (
	providesNothing = strings.Fields("Dummy Stateful Delay MailTo portblock ping pingd SendArp Track LVS LVSSyncDaemonSwap ldirectord mon sfex ethmonitor")
	// providesNoFiles may still be needed by the validate-all of another agent.
	providesNoFiles = strings.Fields("Route IPsrcaddr exportfs nfsnotify iSCSITarget iSCSILogicalUnit ClusterMon SysInfo attribute HealthCPU HealthSMART HealthIOWait ifspeed dnsupdate azure-lb AudibleAlarm")
	providesDevices = strings.Fields("drbd drbddisk drbdupper LVM LVM-activate lvmlockd iscsi crypt mdraid Raid1 vdo-vol sg_persist mpathpersist")
)

// opaque reports whether it is unknown what a resource's start brings into being.
func (r *resource) opaque() bool {
	_, known := services[strings.TrimSuffix(r.op.Type, ".service")]
	known = known && !slices.Contains([]string{"anything", "docker", "podman"}, r.op.Type) // which run any program
	return !known && !r.address.IsValid() && r.directory == "" && r.link == "" && !slices.Contains(providesNoFiles, r.op.Type) && !slices.Contains(providesNothing, r.op.Type) && !slices.Contains(providesDevices, r.op.Type)
}

func (c *check) firstAbsent(is func(*resource) bool) *resource {
	if i := slices.IndexFunc(c.absent, is); i >= 0 {
		return c.absent[i]
	}
	return nil
}

// mayHide reports whether a predecessor may bring files that a failed agent has missed without naming them.
func (c *check) mayHide(p *resource) bool {
	return p.opaque() || p.link != "" && (c.covering(p.op.Params["target"]) != nil || exists(p.link))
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
		case p.link != "":
			return c.script == "" // a script gets the link in its sandbox
		case p.address.IsValid():
			return c.op.Type == "Route" || c.op.Type == "IPsrcaddr"
		}
		return !slices.Contains(providesNothing, p.op.Type)
	})
}

// covering returns the file system or link of the cluster that holds a path and is not active here.
func (c *check) covering(path string) *resource {
	if !filepath.IsAbs(path) {
		return nil
	}
	var real string
	for _, p := range c.resources {
		dir := cmp.Or(p.directory, p.link)
		if dir == "" || p.provides || p == c.resource {
			continue
		}
		if real == "" {
			real = resolve(path)
		}
		if (below(path, dir) || below(real, dir) || slices.Contains(c.absent, p) && below(real, resolve(dir))) &&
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
	for _, word := range wordsOf(output) {
		before, _, _ := strings.Cut(word, ":")
		if c.waits(what, c.covering(before)) || c.unseen(what, before) {
			return true
		}
		if filepath.IsAbs(before) && c.madeByStart(before) && !exists(before) {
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
	return false
}

func wordsOf(output string) []string {
	words := strings.FieldsFunc(output, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'`()[]<>,;=", r) })
	for i := range words {
		words[i] = strings.TrimRight(words[i], ".:")
	}
	return words
}

// excusedConfig reports whether a failed configuration test proves nothing.
func (c *check) excusedConfig(config, output string) bool {
	const what = "the configuration"
	return c.excused(what, output) || c.waits(what, c.includedFrom(config)) ||
		c.sandbox != nil && len(c.sandbox.blind) > 0 && drawsOn(config, func(path string) bool { return c.unseen(what, path) }) ||
		!blamesLine(config, output) && c.waits(what, c.firstAbsent((*resource).opaque))
}

// blamesLine reports whether a test objects to a line of a configuration that lies wholly in /etc,
// and to no missing file, host or address. No predecessor is likely to mend that.
func blamesLine(config, output string) (found bool) {
	for _, word := range wordsOf(steady(output)) {
		name, line, numbered := strings.Cut(word, ":")
		_, err := strconv.Atoi(line)
		switch {
		case filepath.IsAbs(name) && exists(name):
			found = found || err == nil
		case numbered, strings.ContainsAny(name, "/."), name == "host", name == "address":
			return false
		}
	}
	return found && !drawsOn(config, func(path string) bool {
		return filepath.IsAbs(path) && !below(resolve(path), filepath.Dir(config)) && !below(resolve(path), "/etc") && !below(resolve(path), "/usr/share")
	})
}

// includedFrom returns the absent file system or link from which a configuration takes files.
// A test without those files may fail at any line.
func (c *check) includedFrom(config string) (p *resource) {
	if c.mounter() != nil || c.firstAbsent(func(p *resource) bool { return p.link != "" }) != nil {
		drawsOn(config, func(path string) bool {
			p = c.covering(path)
			return p != nil
		})
	}
	return p
}

// drawsOn reports whether a configuration, one of its includes or a link beside it is a certain path.
func drawsOn(config string, is func(path string) bool) (found bool) {
	if config == "" {
		return false
	}
	found = is(config)
	readConfig(config, func(words []string) {
		if len(words) > 1 && isInclude(words[0]) && !found {
			if found = is(words[1]); !found && !filepath.IsAbs(words[1]) {
				found = is(filepath.Join(filepath.Dir(config), words[1]))
			}
		}
	})
	walk(filepath.Dir(config), 4, func(path string, e fs.DirEntry) bool {
		found = found || e.Type()&fs.ModeSymlink != 0 && is(path)
		return !found
	})
	return found
}

// checkLink looks at the place of a symlink resource.
func (c *check) checkLink() {
	if c.here || c.needPath("directory of the link", filepath.Dir(c.link)) == nil {
		return
	}
	if st, err := os.Lstat(c.link); err != nil {
		c.needSpace(c.link)
	} else if c.param("backup_suffix", "") == "" && exists(c.link) && (st.Mode()&fs.ModeSymlink == 0 || resolve(c.link) != resolve(c.param("target", "")) && filepath.IsAbs(c.param("target", ""))) {
		c.fault(finding.NotValid, "move it away, or set backup_suffix", "%s exists already and is in the way of the link", c.link)
	}
	if target := c.param("target", ""); filepath.IsAbs(target) {
		c.expectPath("target", target, account{})
	}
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
