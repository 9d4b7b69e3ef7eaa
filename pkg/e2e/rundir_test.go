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
	c := newCluster(t)
	c.form()
	if r := c.sh("litsha21", "hostname web01; quorate restart"); r.code == 0 || !strings.Contains(r.err, "set-hostname litsha21") {
		t.Error(r)
	}
}

func TestRestartWithAReadOnlyStateIsRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.form()
	const script = `dir=$(dirname $(find /var/lib -name cluster.db)) && mount -o bind,ro $dir $dir && quorate restart`
	if r := c.sh("litsha21", script); r.code == 0 || !strings.Contains(r.err, "make it writable first") {
		t.Error(r)
	}
}
