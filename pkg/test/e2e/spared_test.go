package e2e

import "testing"

// TestSparedProcesses: what KillMode= spares may still write, so only a shared clone may leave it.
func TestSparedProcesses(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	// The workers end when all three have got SIGTERM.
	in(`cd /etc/systemd/system; printf '[Unit]\nWants=w@1.service w@2.service w@3.service\n' >all.target
echo '(trap "echo >>/run/asked" TERM; flock -s 9; until [ "$(wc -l </run/asked)" = 3 ]; do sleep 0.3; done) 9>/run/lock.w & exec sleep 1000' >/run/master; : >/run/asked
printf '[Unit]\nPartOf=all.target\n[Service]\nKillMode=process\nExecStart=sh /run/master\n' >w@.service`)
	works := func() bool { return in("flock -n /run/lock.w true || echo held") == "held" }
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<clone id="all"><meta_attributes id="m"><nvpair id="max" name="clone-max" value="1"/></meta_attributes>
<primitive id="w" class="systemd" type="all.target"><operations><op id="stop" name="stop" interval="0" timeout="16s"/></operations></primitive></clone>`)
	c.until("the workers run", func() (bool, string) { return works(), "no lock" })
	c.ok(holder, "quorate", "resource", "stop", "all")
	if works() {
		t.Fatal("a single service has left workers")
	}
	in(": >/run/asked")
	c.ok(holder, "crm_resource", "-r", "all", "--meta", "-d", "clone-max")
	c.ok(holder, "crm_resource", "-r", "all", "--meta", "-d", "target-role")
	c.until("the workers run again", func() (bool, string) { return works(), "no lock" })
	c.ok(holder, "quorate", "resource", "stop", "all")
	if !works() {
		t.Error("the workers of a shared clone were ended")
	}
}

func TestManyPartsAreWarnedOf(t *testing.T) {
	c := shutdownCluster(t)
	c.besideSystemd(`cd /etc/systemd/system; { echo '[Unit]'; seq -f Wants=w@%g.service 20; } >many.target
printf '[Unit]\nPartOf=many.target\n[Service]\nExecStart=sleep 1000\n' >w@.service`)
	c.ok(holder, "quorate", "resource", "add", "many", "systemd:many.target", "--force")
	c.says(bystander, []string{"crm_mon", "-1"}, "crm_resource --resource many --meta --set-parameter release-timeout")
}
