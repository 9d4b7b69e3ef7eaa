package e2e

import "testing"

// idleCopy keeps the mount in a namespace that its unmount does not reach.
const idleCopy = "systemd-run -p Type=forking unshare -m setsid -f sleep 1000"

// snapshot keeps the file system frozen until a stop has waited for it for two seconds.
const snapshot = `fsfreeze -f /run/data; systemd-run sh -c 'until pgrep -x --older 2 rmdir; do sleep .1; done; fsfreeze -u /run/data'`

// TestMountUnitFreesItsDevice: systemd calls a mount stopped while a user of a lazy unmount, or a bind mount, still has the device.
func TestMountUnitFreesItsDevice(t *testing.T) {
	c := shutdownCluster(t)
	in := func(script string) string {
		return c.ok(holder, c.systemd[holder].entering("sh", "-ec", script)...)
	}
	in(`mknod /dev/loop-control c 10 237; for i in $(seq 0 63); do mknod /dev/loop$i b 7 $i; done
truncate -s 8M /run/image; mkfs.ext4 -q /run/image; mkdir /run/backup
printf '[Mount]\nWhat=/run/image\nWhere=/run/data\nOptions=loop\nLazyUnmount=yes\n' >/etc/systemd/system/run-data.mount; systemctl daemon-reload`)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="data" class="systemd" type="run-data.mount"><meta_attributes id="m"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
	// A loop device is a user that cannot be killed. It goes when systemd has run its third umount.
	const unkillable = `truncate -s 1M /run/data/disk
echo 'exec 3<$1; losetup -d $1; for i in 1 2 3; do last=$(systemctl show -p ExecUnmount run-data.mount); until now=$(systemctl show -p ExecUnmount run-data.mount); [ "$now" != "$last" ] && echo "$now" | grep -q status=32; do sleep .1; done; done' >/run/detach
systemd-run sh /run/detach $(losetup -f --show /run/data/disk)`
	for _, use := range []string{"systemd-run -p Type=exec -p StandardOutput=file:/run/data/log sleep 1000", "mount --bind /run/data /run/backup", idleCopy, unkillable, snapshot} {
		c.ok(holder, "quorate", "resource", "start", "data", "--force")
		in("mountpoint /run/data; " + use)
		c.ok(holder, "quorate", "resource", "stop", "data")
		if left := in("losetup -j /run/image; find /run/systemd/system -name 'run-data*'"); left != "" {
			t.Fatalf("after %q the stop has left %s", use, left)
		}
	}
}

// TestMountThatStopsWithAService: the stop of a service ends the users of its mount, and frees the device.
func TestMountThatStopsWithAService(t *testing.T) {
	c := shutdownCluster(t)
	in := func(script string) string {
		return c.ok(holder, c.systemd[holder].entering("sh", "-ec", script)...)
	}
	tie := func(how string) {
		in(`printf '[Unit]\n` + how + `\n[Mount]\nWhat=/run/image\nWhere=/run/data\nOptions=loop\nLazyUnmount=yes\n' >/etc/systemd/system/run-data.mount; systemctl daemon-reload`)
		c.ok(holder, "quorate", "resource", "start", "store", "--force")
	}
	in(`mknod /dev/loop-control c 10 237; for i in $(seq 0 63); do mknod /dev/loop$i b 7 $i; done
truncate -s 8M /run/image; mkfs.ext4 -q /run/image; mkdir /run/backup
printf '[Unit]\nRequiresMountsFor=/run/data\n[Service]\nExecStart=/bin/sleep 1000\n' >/etc/systemd/system/store.service; systemctl daemon-reload`)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="store" class="systemd" type="store"><meta_attributes id="m"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes>
<operations><op id="store-stop" name="stop" interval="0" timeout="8s" on-fail="block"/></operations></primitive>`)
	const user = "systemd-run -p Type=exec -p StandardOutput=file:/run/data/log sleep 1000"
	const failedUnmount = "(cd /run/data; ! systemctl stop --job-mode=ignore-dependencies run-data.mount); umount /run/data"
	for _, x := range []struct{ tie, use string }{{"StopWhenUnneeded=yes", user}, {"PartOf=store.service", failedUnmount}, {"PartOf=store.service", user}, {"PartOf=store.service", user + "; umount -l /run/data"}, {"PartOf=store.service", snapshot}, {"StopWhenUnneeded=yes", "mount --bind /run/data /run/backup"}, {"PartOf=store.service", idleCopy}} {
		tie(x.tie)
		in("mountpoint /run/data; " + x.use)
		c.ok(holder, "quorate", "resource", "stop", "store")
		if left := in("losetup -j /run/image; systemctl --failed --no-legend list-units run-data.mount"); left != "" {
			t.Fatalf("%+v: the stop has left %s", x, left)
		}
	}
}
