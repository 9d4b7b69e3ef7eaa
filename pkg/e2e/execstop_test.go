package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// TestExecStop: systemd reports a stop as done although ExecStop= was skipped, has failed or was killed.
func TestExecStop(t *testing.T) {
	c := shutdownCluster(t)
	in := func(script string) string {
		return strings.TrimSpace(c.ok(holder, c.systemd[holder].entering("sh", "-ec", script)...))
	}
	const (
		service = "flock /run/%N.lock sleep 1000"
		wrapper = "Type=oneshot\nExecStart=systemd-run -u inner-%N " + service + "\n"
		forking = "Type=forking\nGuessMainPID=no\nKillMode=process\nExecStart=setsid -f " + service + "\n"
		stop    = "ExecStop=systemctl stop inner-%N\n"
	)
	for _, row := range []struct {
		id, unit      string
		reloads, ends bool
	}{
		{"reloading", wrapper + stop + "ExecReload=sleep 2", true, true},
		{"hanging", wrapper + stop + "ExecReload=sleep 1000", true, true},
		{"spared", forking + "ExecStop=false", false, true},
		{"failing", wrapper + "ExecStop=false", false, false},
		{"killed", wrapper + "ExecStop=sleep 1000\nTimeoutStopSec=1", false, false},
	} {
		runs := func() bool { return in("flock -sn /run/"+row.id+".lock true || echo held") == "held" }
		in("cat >/etc/systemd/system/" + row.id + ".service <<END\n[Service]\nRemainAfterExit=yes\n" + row.unit + "\nEND")
		c.ok(holder, "quorate", "resource", "add", row.id, "systemd:"+row.id, "--op", "stop.timeout=16s", "--force")
		c.until(row.id+" runs", func() (bool, string) { return runs(), "no lock" })
		if row.reloads {
			in(fmt.Sprintf("systemctl reload --no-block %[1]s; until systemctl is-active %[1]s | grep reloading; do sleep 0.05; done", row.id))
		}
		said := c.run(holder, "quorate", "resource", "stop", row.id)
		if ended := !runs(); ended != row.ends || (said.code == 0) != ended {
			t.Errorf("%s has ended: %v, want %v; the stop: %v", row.id, ended, row.ends, said)
		}
	}
}
