package e2e

import "testing"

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
	for _, use := range []string{"systemd-run -p Type=exec -p StandardOutput=file:/run/data/log sleep 1000", "mount --bind /run/data /run/backup"} {
		c.ok(holder, "quorate", "resource", "start", "data", "--force")
		in("mountpoint /run/data; " + use)
		c.ok(holder, "quorate", "resource", "stop", "data")
		if left := in("losetup -j /run/image; find /run/systemd/system -name 'run-data*'"); left != "" {
			t.Fatalf("after %q the stop has left %s", use, left)
		}
	}
}
