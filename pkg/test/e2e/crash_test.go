package e2e

import (
	"strings"
	"testing"
)

// The monitor's interval is an hour, so only systemd's signal can tell of the crashes.
func TestCrashedUnitIsRestartedAndThenMoved(t *testing.T) {
	c := shutdownCluster(t)
	for _, name := range directors {
		c.ok(name, c.systemd[name].entering("sh", "-ec", `printf '[Service]\nExecStart=sleep 1000\nRestart=always\n' >/etc/systemd/system/my-app.service`)...)
	}
	c.ok(holder, c.systemd[holder].entering("quorate", "resource", "add", "app", "systemd:my-app", "--op", "monitor.interval=1h")...)
	failures := func() string {
		return strings.TrimSpace(c.ok(bystander, "crm_failcount", "-G", "-q", "-r", "app", "-N", holder))
	}
	c.besideSystemd("systemctl restart my-app") // as the upgrade of its package does
	for _, count := range []string{"1", "2"} {
		c.besideSystemd("systemctl kill -s KILL my-app")
		c.until("failure "+count, func() (bool, string) { got := failures(); return got == count, got })
		c.ok(bystander, "crm_resource", "--wait")
		c.says(bystander, []string{"crm_resource", "-W", "-r", "app"}, "running on: "+holder)
	}
	c.besideSystemd("systemctl kill -s KILL my-app")
	c.until("it runs on another node", func() (bool, string) {
		where := c.run(bystander, "crm_resource", "-W", "-r", "app").String()
		return strings.Contains(where, "is running on: ") && !strings.Contains(where, "running on: "+holder), where
	})
	if got := failures(); got != "3" {
		t.Errorf("it has moved after %s failures", got)
	}
}
