package e2e

import (
	"strings"
	"testing"
)

func TestRestartAfterTheRunDirectoryWasRemoved(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t)
	c.form()
	holds := func(what, script string) {
		c.until(what, func() (bool, string) {
			r := c.sh(node, script)
			return r.code == 0, r.String()
		})
	}
	c.ok(node, "quorate", "fence", "disable")
	c.ok(node, "quorate", "resource", "add", "d", "ocf:quorate:Dummy", "state=/var/lib/d.state", "--prefer", node)
	guard := strings.TrimSpace(c.sh(node, "ln /var/lib/d.state /var/lib/d.first; cat /run/heartbeat/guard.lock; mv /run/heartbeat /run/gone; rm -r /run/gone").out)
	holds("the files restored", "cd /run/heartbeat && ls bin/crm_attribute guard.keep && grep -w "+guard+" guard.lock")
	holds("a restart", "quorate restart")
	holds("the old guard gone", "! kill -0 "+guard+" && quorate status | grep 'running on "+node+"'")
	c.ok(node, "test", "/var/lib/d.state", "-ef", "/var/lib/d.first")
}

func TestRestartUnderAnotherHostNameIsRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	if r := c.sh("litsha21", "hostname web01; quorate restart"); r.code == 0 || !strings.Contains(r.err, "set-hostname litsha21") {
		t.Error(r)
	}
}

func TestRestartWithAReadOnlyStateIsRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	const script = `dir=$(dirname $(find /var/lib -name cluster.db)) && mount -o bind,ro $dir $dir && quorate restart`
	if r := c.sh("litsha21", script); r.code == 0 || !strings.Contains(r.err, "make it writable first") {
		t.Error(r)
	}
}

func TestMaintenanceWithAFullRunDirectory(t *testing.T) {
	t.Parallel()
	const node, other = "litsha21", "litsha22"
	c := newCluster(t).deadtime(noLossDeadtime)
	c.ok(node, "sh", "-ec", "mkdir -p /run/heartbeat; mount -t tmpfs -o size=2m,mode=755 tmpfs /run/heartbeat")
	c.form()
	c.ok(node, "quorate", "fence", "disable")
	c.ok(node, "quorate", "resource", "add", "d", "ocf:quorate:Dummy", "state=/var/lib/d.state", "--prefer", node)
	kept := func(want bool) {
		t.Helper()
		c.until("the guard's plan", func() (bool, string) {
			r := c.sh(node, "cat /run/heartbeat/guard.keep")
			return r.code == 0 && strings.Contains(r.out, `"holds":{"d":`) == want, r.String()
		})
	}
	c.ok(node, "sh", "-c", "! cat /dev/zero >/run/heartbeat/filler")
	c.ok(other, "quorate", "node", "maintenance", node)
	kept(true)
	c.ok(other, "quorate", "node", "online", node)
	kept(false)

	c.ok(node, "sh", "-c", "rm /run/heartbeat/filler /run/heartbeat/guard.keep.spare && mkdir /run/heartbeat/guard.keep.spare")
	c.ok(other, "quorate", "node", "maintenance", node)
	c.says(other, []string{"crm_mon", "-1"}, "not guaranteed", "its deadlines stay as they were")
	c.ok(node, "rmdir", "/run/heartbeat/guard.keep.spare")
	kept(true)
	c.until("the warning to end", func() (bool, string) {
		r := c.sh(other, "crm_mon -1")
		return r.code == 0 && !strings.Contains(r.out, "cannot record"), r.String()
	})
}
