package e2e

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

func shutdownCluster(t *testing.T) *tableCluster {
	if os.Getuid() != 0 || os.Getenv("QUORATE_LAB_USERNS") != "" {
		t.Skip("SKIPPED: systemd, containers and loop devices need root")
	}
	t.Parallel()
	return newTableCluster(t, quickStop, installedRows(t, []string{"unit"}))
}

// TestNetworkMountOutlivesTheDaemon: at shutdown, systemd unmounts a file system after the active
// units that it is ordered before. One of them must in turn wait for the daemon.
func TestNetworkMountOutlivesTheDaemon(t *testing.T) {
	c := shutdownCluster(t)
	in := func(argv ...string) []string {
		return strings.Fields(c.ok(holder, c.systemd[holder].entering(argv...)...))
	}
	in("sh", "-ec", "mkdir /run/share; mount -t tmpfs -o _netdev none /run/share")
	var later []string
	c.until("systemd knows a network mount", func() (bool, string) {
		later = in("systemctl", "show", "--value", "-p", "Before", "run-share.mount")
		return slices.Contains(later, "remote-fs.target"), strings.Join(later, " ")
	})
	earlier := in("systemctl", "show", "--value", "-p", "After", "quorate")
	if !slices.ContainsFunc(later, func(unit string) bool {
		return slices.Contains(earlier, unit) && in("systemctl", "show", "--value", "-p", "ActiveState", unit)[0] == "active"
	}) {
		t.Errorf("the mount is ordered before %v, and the daemon after %v", later, earlier)
	}
}

// TestSocketStopsAtShutdown: the stop of a socket is ordered after that of the daemon, through two targets.
func TestSocketStopsAtShutdown(t *testing.T) {
	c := shutdownCluster(t)
	for _, name := range directors {
		c.ok(name, c.systemd[name].entering("sh", "-ec", `cd /etc/systemd/system; printf '[Socket]\nListenStream=7000\n' >v.socket; printf '[Service]\nExecStart=/bin/sleep 1000\n' >v.service
printf '[Unit]\nDefaultDependencies=no\nConflicts=sockets.target basic.target quorate-resources.target quorate.service\n' >down.target; systemctl daemon-reload; systemctl start basic.target`)...)
	}
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="v" class="systemd" type="v.socket"><operations><op id="v-stop" name="stop" interval="0" timeout="10min"/></operations></primitive>`)
	c.says(bystander, []string{"crm_resource", "-W", "-r", "v"}, "running on: "+holder)
	c.ok(holder, c.systemd[holder].entering("systemctl", "start", "--no-block", "down.target")...)
	c.until("the socket has moved", func() (bool, string) {
		out := c.run(bystander, "crm_resource", "-W", "-r", "v").out
		return strings.Contains(out, "running on: ") && !strings.Contains(out, holder), out
	})
}

// systemd holds a start back while a unit that is ordered before it has any job.
func TestDaemonRestartsWhileAUnitIsStopping(t *testing.T) {
	c := shutdownCluster(t)
	c.besideSystemd(`printf '[Service]\nExecStart=sleep 1000\nTimeoutStopSec=1h\nExecStop=sh -c "until [ -e /run/may-stop ]; do sleep 0.1; done"\n' >/etc/systemd/system/slow.service
printf '[Service]\nRestart=on-failure\n' >/etc/systemd/system/quorate.service.d/restart.conf; systemctl daemon-reload`)
	c.ok(holder, "quorate", "resource", "add", "slow", "systemd:slow", "--force")
	c.ok(holder, "quorate", "resource", "set", "slow", "--meta", "maintenance=true")
	const daemon = "systemctl show --value -p MainPID quorate"
	crashed := c.besideSystemd(daemon)
	c.besideSystemd("systemctl restart --no-block slow; systemctl kill --kill-whom=main -s KILL quorate")
	defer c.besideSystemd("touch /run/may-stop")
	c.until("a new daemon runs", func() (bool, string) {
		pid := c.besideSystemd(daemon)
		return pid != crashed && pid != "0", c.besideSystemd("systemctl list-jobs")
	})
}

func TestUnitsStopInTheClustersOrderAtShutdown(t *testing.T) {
	c := shutdownCluster(t)
	c.besideSystemd(`cd /etc/systemd/system
unit() { printf '[Service]\nExecStart=sleep 1000\nExecStop=sh -c "sleep %s; echo %s >>/run/order"\n' $2 $1 >$1.service; }
unit first 0; unit second 1; touch /run/order
printf '[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target\n' >down.target`)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<group id="ordered"><primitive id="first" class="systemd" type="first"/><primitive id="second" class="systemd" type="second"/></group>`)
	c.says(bystander, []string{"crm_resource", "-W", "-r", "second"}, "running on: "+holder)
	c.ok(holder, "crm_resource", "--wait")
	c.besideSystemd("systemctl start --no-block --job-mode=replace-irreversibly down.target")
	var order []string
	c.until("both have stopped", func() (bool, string) {
		order = strings.Fields(c.besideSystemd("cat /run/order"))
		return len(order) == 2, strings.Join(order, " ")
	})
	if order[0] != "second" {
		t.Errorf("they stopped in the order %v", order)
	}
}

// The last step of a shutdown signals all processes, and then waits long for those that remain.
func TestGuardOutlastsTheSignalsOfAShutdown(t *testing.T) {
	c := shutdownCluster(t)
	began := time.Now()
	c.systemd[holder].signalDaemon(syscall.SIGKILL)
	c.besideSystemd("for signal in TERM HUP; do kill -$signal $(cat /run/heartbeat/guard.lock); done")
	c.servedBy("unit", directors[1:]...)
	c.twoWriters("unit", began)
	if c.wasReset(holder) {
		t.Errorf("needless reset: %v", c.rack.Resets())
	}
}

func TestShutdownWaitsForTheGuard(t *testing.T) {
	t.Parallel()
	t.Run("the daemon dies in it", func(t *testing.T) { shutDownWithADyingDaemon(t, "quorate.service", "") })
	t.Run("the daemon has died before", func(t *testing.T) {
		shutDownWithADyingDaemon(t, "quorate-shutdown.service", "systemctl stop quorate")
	})
}

// shutDownWithADyingDaemon checks that what is ordered before a unit of the cluster outlasts the resources.
func shutDownWithADyingDaemon(t *testing.T, unit, first string) {
	c := shutdownCluster(t)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", guarded)
	c.says(bystander, []string{"crm_resource", "-W", "-r", "vip"}, "running on: "+holder)
	c.ok(holder, "crm_resource", "--wait")
	c.besideSystemd(`cd /etc/systemd/system
printf '[Unit]\nBefore=` + unit + `\n[Service]\nExecStart=sleep 1000\nExecStop=sh -c "ip -o address >/run/seen"\n' >storage.service
printf '[Service]\nKillSignal=KILL\n' >quorate.service.d/crash.conf
printf '[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target\n' >down.target
touch /run/seen; systemctl daemon-reload; systemctl start storage
` + first + `
systemctl start --no-block --job-mode=replace-irreversibly down.target`)
	var seen string
	c.until("what the cluster needs has stopped", func() (bool, string) {
		seen = c.besideSystemd("cat /run/seen")
		return strings.Contains(seen, "eth1"), seen
	})
	if strings.Contains(seen, floating.String()) {
		t.Errorf("it was stopped while the node had %s:\n%s", floating, seen)
	}
}

func TestRefusingUnitStopsAtShutdown(t *testing.T) {
	c := shutdownCluster(t)
	for _, name := range directors {
		c.ok(name, c.systemd[name].entering("sh", "-ec", `cd /etc/systemd/system; printf '[Unit]\nRefuseManualStop=yes\n[Service]\nExecStart=sleep 1000\n' >refusing.service
printf '[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target\n' >down.target`)...)
	}
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="refusing" class="systemd" type="refusing"/>`)
	c.says(bystander, []string{"crm_resource", "-W", "-r", "refusing"}, "running on: "+holder)
	c.ok(holder, "crm_resource", "--wait")
	c.besideSystemd("systemctl start --no-block --job-mode=replace-irreversibly down.target")
	c.until("the unit has moved", func() (bool, string) {
		out := c.run(bystander, "crm_resource", "-W", "-r", "refusing").out
		return strings.Contains(out, "running on: ") && !strings.Contains(out, holder), out
	})
}
