package machines

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// persistentRoot is a first process that keeps /usr and /etc on the disk, so that an
// installed package survives a reboot, and then becomes systemd.
const persistentRoot = `#!/bin/sh -e
mount -t devtmpfs dev /dev
modprobe -a virtio_pci virtio_blk overlay
mkdir /persistent
until mount -t ext4 /dev/vda /persistent; do sleep 0.1; done
chmod -R a+r /etc/systemd /etc/mysql || :
# Generators and unused units make each reload take seconds under emulation.
mv /lib/systemd/system-generators /lib/systemd/all-generators
rm -rf /lib/systemd/system/timers.target.wants /lib/systemd/system/multi-user.target.wants/systemd-*
sed -i /^hacl/d /etc/passwd /etc/group
for d in usr etc; do
	mkdir -p /persistent/$d.upper /persistent/$d.work
	mount -t overlay -o lowerdir=/$d,upperdir=/persistent/$d.upper,workdir=/persistent/$d.work overlay /$d
done
rmdir /var/run
ln -s /run /var/run
exec /lib/systemd/systemd
`

// server boots a machine with systemd, its bus and dpkg, and nothing of Quorate.
func (s *site) server(spec vm.Spec) *vm.Machine {
	s.t.Helper()
	spec.Systemd, spec.Memory, spec.Disk = true, max(spec.Memory, 448), 256
	spec.Loadable = append(spec.Loadable, "overlay")
	spec.Packages = append(spec.Packages, "dbus", "dbus-daemon", "dbus-system-bus-common", "libdbus-1-3")
	spec.Programs = append(spec.Programs, "dpkg", "dpkg-deb", "dpkg-split", "tar", "ldconfig")
	spec.Texts["/init"] = persistentRoot
	return s.boot(spec)
}

// deb packages the program under test with a version number.
func deb(t *testing.T, version string) string {
	t.Helper()
	bin, _ := program(t)
	dist := t.TempDir()
	cmd := exec.Command("make", "-C", "../../../..", "-o", "build", "package", "FORMATS=deb", "DEB_COMPRESSION=none", "BIN="+bin, "DIST="+dist, "PACKAGE_VERSION="+version)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("make package: %v\n%s", err, out)
	}
	return filepath.Join(dist, "quorate_"+version+"-1_amd64.deb")
}

// TestPackage follows three servers from the installation of the deb to its removal.
func TestPackage(t *testing.T) {
	s := newSite(t, "lan")
	names := []string{"n1", "n2", "n3"}
	debs := map[string]string{"/root/1.deb": deb(t, "1"), "/root/2.deb": deb(t, "2")}
	s.step("boot and install", func() {
		var boots sync.WaitGroup
		for i, n := range names {
			boots.Go(func() {
				m := s.server(vm.Spec{Name: n, Files: debs, Links: []lab.Link{link("eth0", "lan", fmt.Sprintf("192.168.30.%d/24", i+1))}, Texts: map[string]string{
					"/etc/systemd/system/web.service": "[Service]\nExecStart=/bin/sleep 9999\nExecStop=/bin/sleep 1\n",
					"/etc/ha.d/ha.cf":                 "node n1 n2 n3\nbcast eth0\nkeepalive 2\ndeadtime 40\ninitdead 80\nlogfile /var/log/ha-log\ncrm yes\n",
					"/etc/ha.d/authkeys":              authkeys,
				}})
				if m == nil {
					return
				}
				// dpkg by its path, because the shell prefers that of BusyBox.
				const install = "mkdir -p /var/lib/dpkg; /usr/bin/dpkg -i /root/1.deb; id hacluster | grep haclient; systemctl --no-reload enable --now quorate"
				if r, err := m.Exec(t.Context(), "sh", "-ec", install); err != nil || r.Code != 0 {
					t.Errorf("%s: %v\n%s%s", n, err, r.Stdout, r.Stderr)
				}
			})
		}
		if boots.Wait(); t.Failed() {
			t.FailNow()
		}
	})
	t.Cleanup(func() { s.keepJournals(names...) })
	healthy := func() {
		t.Helper()
		s.says("n2", "Online: [ n1 n2 n3 ]", "quorate", "crm_mon", "-1")
		s.ok("n2", "quorate", "crm_resource", "--wait")
		if status := s.ok("n2", "quorate", "crm_mon", "-1", "-f"); strings.Contains(status, "Failed") || strings.Contains(status, "fail-count") {
			t.Error(status)
		}
	}
	serves := func(n string) {
		t.Helper()
		s.says(n, "ActiveState=active", "systemctl", "show", "--property=ActiveState", "web")
		s.says(n, "192.168.30.50/24", "ip", "addr")
	}
	s.step("an address and a service", func() {
		healthy()
		s.ok("n2", "quorate", "cibadmin", "-M", "-c", "-o", "configuration", "-X", `<configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<resources><group id="g"><meta_attributes id="m"><nvpair id="m-s" name="resource-stickiness" value="100"/></meta_attributes>
<primitive id="ip" class="ocf" provider="quorate" type="IPaddr2"><instance_attributes id="i"><nvpair id="i-ip" name="ip" value="192.168.30.50"/></instance_attributes></primitive>
<primitive id="web" class="systemd" type="web"><operations><op id="w" name="monitor" interval="10s" timeout="60s"/></operations></primitive></group></resources>
<constraints><rsc_location id="l1" rsc="g" node="n1" score="20"/><rsc_location id="l2" rsc="g" node="n2" score="10"/></constraints>
<op_defaults><meta_attributes id="d"><nvpair id="d-t" name="timeout" value="10min"/></meta_attributes></op_defaults></configuration>`)
		serves("n1")
		healthy()
	})
	s.step("the owner reboots", func() {
		s.ok("n1", "systemctl", "--no-block", "reboot")
		serves("n2")
		if err := s.machines["n1"].AwaitBoot(s.patience(), 2); err != nil {
			t.Fatal(err)
		}
		healthy()
		// A node that rejoins has lost its history, so its log is the witness.
		log, _, complete := strings.Cut(s.ok("n1", "cat", "/var/log/ha-log"), "shutdown complete")
		_, log, _ = strings.Cut(log, "shutdown in progress")
		if !complete || strings.Count(log, "rc=0, status=0) complete") != 2 || strings.Contains(log, "ERROR") {
			t.Error(log)
		}
	})
	s.ok("n2", "ip", "route", "add", "10.9.9.9", "dev", "eth0", "src", "192.168.30.50") // goes when the address does
	const witness = "systemctl show --property=InvocationID,ActiveState web; ip route"
	before := s.ok("n2", "sh", "-c", witness)
	undisturbed := func() {
		t.Helper()
		if after := s.ok("n2", "sh", "-c", witness); after != before {
			t.Errorf("before:\n%safter:\n%s", before, after)
		}
	}
	s.step("every node is upgraded", func() {
		for _, n := range names {
			if out := s.ok(n, "sh", "-c", "/usr/bin/dpkg -i /root/2.deb 2>&1"); !strings.Contains(out, "restarted in place") {
				t.Fatal(out)
			}
			s.ok(n, "sh", "-c", `test "$(readlink /proc/$(systemctl show --value --property=MainPID quorate)/exe)" = /usr/bin/quorate`) // not "(deleted)"
			healthy()
		}
		undisturbed()
	})
	s.step("the owner's daemon crashes, is restarted and keeps its resources", func() {
		s.ok("n2", "systemctl", "kill", "--kill-whom=main", "--signal=ABRT", "quorate") // exit code 2, like a panic
		s.says("n2", "NRestarts=1", "systemctl", "show", "--property=NRestarts", "quorate")
		s.says("n2", "Online: [ n1 n2 n3 ]", "quorate", "crm_mon", "-1")
		unit := s.ok("n2", "systemctl", "show", "--property=TasksMax,Delegate,After", "quorate")
		for _, want := range []string{"TasksMax=infinity", "Delegate=yes", "resource-agents-deps.target"} {
			if !strings.Contains(unit, want) {
				t.Errorf("no %s in\n%s", want, unit)
			}
		}
		healthy()
		undisturbed()
	})
	s.step("removal hands over, and keeps configuration and state", func() {
		s.ok("n2", "dpkg", "--purge", "quorate")
		serves("n1")
		s.ok("n2", "sh", "-exc", `test ! -e /usr/bin/quorate; test -s /etc/ha.d/ha.cf; test -s /etc/ha.d/authkeys; test -s /var/lib/heartbeat/cluster.db
test "$(systemctl is-active web)" = inactive; test ! -L /etc/systemd/system/multi-user.target.wants/quorate.service`)
	})
}
