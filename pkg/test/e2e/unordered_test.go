package e2e

import "testing"

func TestUnmountSparesUnorderedStopCommands(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`mknod /dev/loop-control c 10 237; for i in $(seq 0 63); do mknod /dev/loop$i b 7 $i; done
truncate -s 8M /run/image; mkfs.ext4 -q /run/image
echo 'cd /run/data; touch /run/$1.saving; sleep 6 && touch /run/$1.saved' >/run/save
printf '[Mount]\nWhat=/run/image\nWhere=/run/data\nOptions=loop\n' >/etc/systemd/system/run-data.mount`)
	c.ok(holder, "quorate", "resource", "add", "data", "systemd:run-data.mount", "--op", "stop.timeout=10s", "--force")
	for _, row := range []struct{ id, unit, stop string }{
		{"plain", "ExecStart=sleep 1000", "crm_resource -r plain --meta -p target-role -v Stopped"},
		{"wrapper", "Type=oneshot\nRemainAfterExit=yes\nExecStart=true", "systemctl stop --no-block wrapper"},
	} {
		in("cat >/etc/systemd/system/" + row.id + ".service <<END\n[Service]\nExecStop=sh /run/save %N\n" + row.unit + "\nEND")
		c.ok(holder, "quorate", "resource", "start", "data", "--force")
		c.ok(holder, "quorate", "resource", "add", row.id, "systemd:"+row.id, "--force")
		in(row.stop + "; until test -e /run/" + row.id + ".saving; do sleep 0.05; done")
		c.ok(holder, "quorate", "resource", "stop", "data")
		if in("find /run -maxdepth 1 -name "+row.id+".saved") == "" {
			t.Errorf("the stop command of %s was killed", row.id)
		}
	}
}
