package e2e

import (
	"strings"
	"testing"
)

// underSystemd runs a script where a node's systemd runs, and returns its output.
func (c *tableCluster) underSystemd(node, script string) string {
	c.t.Helper()
	return strings.TrimSpace(c.ok(node, c.systemd[node].entering("sh", "-ec", script)...))
}

func (c *tableCluster) besideSystemd(script string) string {
	c.t.Helper()
	return c.underSystemd(holder, script)
}

// onEachSystemd runs a script in the directory of the units on all nodes. It can define one by: unit NAME SETTINGS.
func (c *tableCluster) onEachSystemd(script string) {
	c.t.Helper()
	for _, name := range directors {
		c.underSystemd(name, `cd /etc/systemd/system; unit() { printf "[Unit]\nStartLimitIntervalSec=0\n$2\n[Service]\nExecStart=sleep 1000\n" >$1.service; }
`+script+"\nsystemctl daemon-reload")
	}
}

func (c *tableCluster) untilPrints(node, script, want string) {
	c.t.Helper()
	c.until(script+" prints "+want, func() (bool, string) { got := c.underSystemd(node, script); return got == want, got })
}

func TestOnlyTheClusterStartsItsUnits(t *testing.T) {
	c := shutdownCluster(t)
	c.onEachSystemd(`unit app; unit proxy; unit job Wants=app.service; unit instance PartOf=db.service
printf '[Unit]\nWants=instance.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\n' >db.service
printf '[Mount]\nWhat=none\nWhere=/run/files\nType=tmpfs\n' >run-files.mount
printf '#!/bin/sh\n### BEGIN INIT INFO\n# Provides: old\n### END INIT INFO\n. /lib/lsb/init-functions\n' >/etc/init.d/old; chmod +x /etc/init.d/old`)
	c.underSystemd(bystander, "systemctl start app instance")
	const add = "quorate resource add --force "
	c.expectExit(holder, 0, add+"app systemd:app && "+add+"db systemd:db && "+add+"old lsb:old && "+add+"proxy systemd:proxy --clone && "+
		add+"files ocf:quorate:Filesystem device=none fstype=tmpfs directory=/run/files && crm_resource --wait")
	const running = `for u in app instance old proxy run-files.mount; do ! systemctl -q is-active $u || echo $u; done | xargs`
	const restart = "systemctl restart job app instance old proxy; systemctl start run-files.mount; " + running
	if got := c.underSystemd(bystander, restart); got != "proxy" {
		t.Errorf("on a standby these run: %s", got)
	}
	if got := c.besideSystemd(restart); got != "app instance old proxy run-files.mount" {
		t.Errorf("on the holder only these run: %s", got)
	}
	if got := c.underSystemd(bystander, "systemctl status app || true"); !strings.Contains(got, "only-quorate-starts") {
		t.Errorf("systemd does not say why: %s", got)
	}
	c.underSystemd(bystander, "grep Condition /etc/systemd/system/app.service.d/*") // it holds at the next boot

	c.ok(holder, "quorate", "resource", "set", "app", "--meta", "is-managed=false")
	c.untilPrints(bystander, restart, "app proxy")
	c.underSystemd(bystander, "systemctl stop app")
	c.ok(holder, "quorate", "resource", "set", "app", "--meta", "is-managed=true")
	c.untilPrints(bystander, restart, "proxy")

	c.ok(holder, "quorate", "resource", "remove", "db")
	c.untilPrints(bystander, restart, "instance proxy")

	// The way to another cluster manager.
	c.ok(holder, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	c.untilPrints(bystander, restart, "app instance old proxy run-files.mount")
	if left := c.underSystemd(bystander, "systemctl stop quorate; find /etc/systemd/system -name 'zzz-*'"); left != "" {
		t.Errorf("a disabled daemon has left %s", left)
	}
}

// Between the monitors, which are an hour apart, only systemd's signals can tell of a crash.
func TestCrashBehindAnActiveUnit(t *testing.T) {
	c := shutdownCluster(t)
	c.onEachSystemd(`printf '[Unit]\nWants=part.service\n' >whole.target; unit part PartOf=whole.target
script() { printf '#!/bin/sh\n### BEGIN INIT INFO\n# Provides: %s\n### END INIT INFO\n. /lib/lsb/init-functions\ncase $1 in %s esac\n' "$1" "$2" >/etc/init.d/$1; chmod +x /etc/init.d/$1; }
script shop 'start) setsid -f sleep 1001;; stop) pkill -fx "sleep 1001";; status) pgrep -fx "sleep 1001" || exit 3;;'
script pair 'start) setsid -f sleep 1003; setsid -f sleep 1004;; status) pgrep -fx "sleep 1003" || exit 1;;'
script mute 'start) setsid -f sleep 1002;;'
script rules 'start) touch /run/rules;; stop) rm /run/rules;; status) test -e /run/rules || exit 3;;'`)
	for id, agent := range map[string]string{"whole": "systemd:whole.target", "shop": "lsb:shop", "mute": "systemd:mute", "rules": "lsb:rules"} {
		c.ok(holder, "quorate", "resource", "add", id, agent, "--op", "monitor.interval=1h", "--force")
	}
	c.ok(holder, "quorate", "resource", "add", "pair", "lsb:pair", "--op", "monitor.interval=1s", "--force")
	c.ok(holder, "crm_resource", "--wait")
	c.besideSystemd("pkill -fx 'sleep 1003'") // its cgroup does not empty
	c.untilPrints(holder, "pgrep -cfx 'sleep 100[34]' || true", "2")
	for _, unit := range []string{"part", "shop", "mute"} {
		processes := "cat /sys/fs/cgroup/system.slice/" + unit + ".service/cgroup.procs 2>/dev/null || true"
		first := c.besideSystemd(processes + "; systemctl kill -s KILL " + unit)
		c.until(unit+" is restarted", func() (bool, string) { now := c.besideSystemd(processes); return now != "" && now != first, now })
	}
	if got := strings.TrimSpace(c.ok(bystander, "crm_failcount", "-G", "-q", "-r", "rules", "-N", holder)); got != "0" {
		t.Errorf("a script without a daemon has %s failures", got)
	}
}

func TestDiskThatAUnitMountsGoesWithIt(t *testing.T) {
	c := shutdownCluster(t)
	c.onEachSystemd(`mknod /dev/loop-control c 10 237; for i in $(seq 0 63); do mknod /dev/loop$i b 7 $i; done
for m in data local; do
	truncate -s 8M /run/$m.img; mkfs.ext4 -q /run/$m.img
	printf "[Mount]\nWhat=/run/$m.img\nWhere=/run/$m\nOptions=loop\n" >run-$m.mount
done
mkdir local-fs.target.requires; ln -s ../run-local.mount local-fs.target.requires
unit first 'RequiresMountsFor=/run/local\nRequires=helper.service'; unit helper RequiresMountsFor=/run/data; unit second RequiresMountsFor=/run/data`)
	const mounted = "for m in data local; do ! mountpoint -q /run/$m || echo $m; done | xargs"
	expect := func(node, first, want string) {
		t.Helper()
		if got := c.underSystemd(node, first+"; "+mounted); got != want {
			t.Errorf("after %q, %s has mounted %q, want %q", first, node, got, want)
		}
	}
	const add = "quorate resource add --force "
	c.expectExit(holder, 0, add+"first systemd:first --group app")
	expect(holder, "systemd-run -p Type=exec -p StandardOutput=file:/run/data/log sleep 1000", "data local")
	expect(bystander, "systemctl start first", "local")
	c.expectExit(holder, 1, add+"second systemd:second", "put them in one group")
	c.expectExit(holder, 0, "quorate resource remove second && "+add+"second systemd:second --group app && quorate resource stop second")
	expect(holder, "systemctl is-active -q first", "data local")
	c.expectExit(holder, 0, "quorate resource stop first")
	expect(holder, "true", "local")
}

// systemd skips the unit of another resource that does not run on its node.
func TestUnitThatRequiresAnotherResource(t *testing.T) {
	c := shutdownCluster(t)
	c.onEachSystemd(`unit db; unit app 'Requires=db.service\nAfter=db.service'; unit files RequiresMountsFor=/run/data; unit first 'Wants=sec\\x2dond.service'; unit 'sec\x2dond'
printf '[Mount]\nWhat=none\nWhere=/run/data\nType=tmpfs\n' >run-data.mount`)
	const add = "quorate resource add --force "
	const stopped = " --meta target-role=Stopped"
	c.expectExit(holder, 0, add+"db systemd:db"+stopped)
	c.expectExit(holder, 0, add+"data ocf:quorate:Filesystem device=none fstype=tmpfs directory=/run/data/"+stopped)
	c.expectExit(holder, 0, add+`second 'systemd:sec\x2dond'`+stopped)
	c.expectExit(holder, 1, add+"files systemd:files --op start.timeout=4s", "it needs run-data.mount")
	c.expectExit(holder, 0, add+"first systemd:first")
	c.besideSystemd(`! systemctl is-active 'sec\x2dond' run-data.mount`)
	c.expectExit(holder, 0, "quorate resource start second && quorate resource set first --after second --with second && quorate resource start db && "+add+"app systemd:app")
	const remedy = "quorate resource set app --after db --with db"
	c.eventuallyPrints(bystander, "crm_mon -1", remedy)
	c.expectExit(holder, 0, remedy)
	c.until("the warning goes", func() (bool, string) {
		out := c.ok(bystander, "crm_mon", "-1")
		return !strings.Contains(out, remedy), out
	})
}
