package e2e

import (
	"net/netip"
	"strings"
	"testing"
)

// TestFilesOfHeartbeat3 runs files in the forms of Heartbeat 3, first as they are
// and then converted, with a CIB of Pacemaker 3.
func TestFilesOfHeartbeat3(t *testing.T) {
	t.Parallel()
	const (
		first = "litsha21"
		conf  = "node litsha21 litsha22\nbcast eth1\nauto_failback on\nlogfacility daemon\ndeadtime 10\nrespawn hacluster /usr/lib/heartbeat/dopd\n"
		lines = "litsha21 drbddisk IPv6addr::fd77:0:0:0:0:0:0:50/64/eth0 Filesystem::volume::/srv 192.168.71.205\n"
	)
	c := newCluster(t, directors[:2]...)
	everywhere := func(path, text string) {
		for _, name := range c.members() {
			c.write(name, path, text, 0o700)
		}
	}
	everywhere("/etc/ha.d/ha.cf", conf)
	everywhere("/etc/ha.d/authkeys", "auth 1\n1 sha1 (stdin)= 0123456789abcdef\n")
	everywhere("/etc/ha.d/haresources", lines)
	// A node has neither DRBD nor a block device.
	everywhere("/var/lib/bin/drbdadm", "#!/bin/sh\ncase $* in 'role all') cat /run/role || echo Secondary;; 'primary all') echo Primary >/run/role;; 'secondary all') rm /run/role;; *) exit 1;; esac\n")
	everywhere("/var/lib/bin/mount", "#!/bin/sh\n[ $# = 2 ] && exec /bin/mount -t tmpfs $1 $2\n")
	for _, name := range c.members() {
		c.ok(name, "sh", "-ec", "[ ! -d /usr/lib/ocf ] || mount -t tmpfs none /usr/lib/ocf; mount --bind /var/lib/bin /usr/local/sbin")
	}
	allRun := func() {
		t.Helper()
		c.owned(floating, first)
		c.owned(netip.MustParseAddr("fd77::50"), first)
		c.says(first, []string{"cat", "/run/role", "/proc/mounts"}, "Primary", "volume /srv")
	}
	c.start()
	allRun()

	c.write(first, "/etc/ha.d/haresources", lines+"litsha21 IPaddr::192.168.71.206/eth0\n", 0o600)
	if r := c.run(first, "quorate", "reload"); r.code == 0 || !strings.Contains(r.String(), "haresources:2") {
		t.Errorf("the reload of a bad address: %s", r)
	}
	allRun()

	everywhere("/etc/ha.d/haresources", lines)
	c.stop("litsha22")
	c.stop(first)
	everywhere("/etc/ha.d/ha.cf", conf+"pacemaker respawn\ncrmd_spawns_pengine off\n")
	c.ok(first, "sh", "-c", `haresources2cib | sed 's/pacemaker-3.9/pacemaker-4.0/; s/stonith-enabled/fencing-enabled/g' >/var/lib/heartbeat/crm/cib.xml`)
	c.form()
	c.says(first, []string{"crm_resource", "--locate", "-r", "drbddisk_1"}, "running on")
	allRun()
	c.ok(first, "sh", "-c", `cibadmin -Q | sed 's/pacemaker-4.0/pacemaker-3.10/; s/admin_epoch="0"/admin_epoch="1"/' | cibadmin -R -p`)
	c.says("litsha22", []string{"cibadmin", "-Q"}, "pacemaker-3.10")
}

// TestHaresourcesGuideHasNoFinding follows docs/v1.md, with the conversion to a CIB.
func TestHaresourcesGuideHasNoFinding(t *testing.T) {
	t.Parallel()
	const conf = "node litsha21 litsha22 litsha23\nbcast eth1\nauto_failback off\nkeepalive 1\ndeadtime 10\n"
	c := newCluster(t, directors...)
	everywhere := func(path, text string) {
		for _, name := range c.members() {
			c.write(name, path, text, 0o600)
		}
	}
	everywhere("/etc/ha.d/ha.cf", conf)
	everywhere("/etc/ha.d/authkeys", "auth 1\n1 aes-gcm 8c1f4b7a90d2e6355ab0c47de19f2863\n")
	everywhere("/etc/ha.d/haresources", "litsha21 "+floating.String()+"\n")
	c.start()
	c.owned(floating, directors[0])
	c.noFinding()

	for _, name := range c.members() {
		c.stop(name)
	}
	c.ok(directors[0], "sh", "-c", "haresources2cib >/var/lib/heartbeat/crm/cib.xml")
	everywhere("/etc/ha.d/ha.cf", conf+"crm yes\n")
	everywhere("/etc/ha.d/haresources", "")
	c.form()
	c.owned(floating, directors[0])
	c.noFinding()
}
