package machines

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// keepJournals logs the end of the journals after a failure.
func (s *site) keepJournals(names ...string) {
	if !s.t.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	for _, n := range names {
		r, err := s.machines[n].Exec(ctx, "journalctl", "--no-pager", "--lines=100")
		s.t.Logf("journal of %s (%v):\n%s", n, err, r.Stdout)
	}
}

// TestUnitsAndDevices: awkward units under the real systemd, and a watchdog that cannot be stopped.
func TestUnitsAndDevices(t *testing.T) {
	s := newSite(t, "lan")
	bin, _ := program(t)
	const units, sleeps = "/etc/systemd/system/", "[Service]\nExecStart=/bin/sleep 9999\n"
	s.server(vm.Spec{Name: "n1", Files: map[string]string{"/usr/bin/quorate": bin}, Loadable: []string{"softdog"},
		Links: []lab.Link{link("eth0", "lan", "192.168.30.1/24")}, Texts: map[string]string{
			units + "stubborn.service": sleeps + "KillSignal=SIGCONT\nSendSIGKILL=no\nTimeoutStopSec=200ms\n",
			units + "sessions.service": "[Service]\nExecStart=/bin/sh -c 'sleep 9999 & wait'\nKillMode=process\n",
			units + "web.service":      sleeps + "ExecReload=/bin/sleep 9999\nTimeoutStartSec=infinity\n",
			units + "job.service":      sleeps,
			units + "job.timer":        "[Timer]\nOnActiveSec=10ms\nAccuracySec=10ms\n",
			units + "removed.service":  sleeps,
			units + "quorate.service":  "[Service]\nType=notify\nExecStart=/usr/bin/quorate run\nKillMode=process\n",
			"/etc/ha.d/ha.cf":          "node n1\nbcast eth0\nkeepalive 2\ndeadtime 30\nwatchdog /dev/watchdog\ncrm yes\n",
			"/etc/ha.d/authkeys":       authkeys,
		}})
	if t.Failed() {
		return
	}
	t.Cleanup(func() { s.keepJournals("n1") })
	s.ok("n1", "systemctl", "start", "dbus")
	do := func(action, unit string, want int, more ...string) {
		t.Helper()
		// Under emulation on a busy host, systemd's reload alone can outlast the default timeout.
		argv := []string{"quorate", "crm_resource", "--force-" + action, "--class", "systemd", "--agent", unit, "--timeout=2min"}
		if out, code := s.run("n1", append(argv, more...)...); code != want {
			t.Errorf("%s of %s returns %d, want %d:\n%s", action, unit, code, want, out)
		}
	}
	s.step("the bus daemon hangs", func() {
		s.ok("n1", "systemctl", "kill", "--signal=STOP", "dbus.service")
		do("start", "web", 0)
		do("stop", "web", 0)
		do("check", "web", 7)
		s.ok("n1", "systemctl", "kill", "--signal=CONT", "dbus.service")
	})
	s.step("processes that outlive the stop", func() {
		do("start", "stubborn", 0)
		do("stop", "stubborn", 0)
		do("check", "stubborn", 7)
		do("start", "sessions", 0)
		do("stop", "sessions", 0)
	})
	s.step("a timer stops with its job", func() {
		do("start", "job.timer", 0)
		s.says("n1", "ActiveState=active", "systemctl", "show", "--property=ActiveState", "job")
		do("stop", "job.timer", 0)
		if out := s.ok("n1", "systemctl", "show", "--property=ActiveState", "job"); !strings.Contains(out, "=inactive") {
			t.Errorf("the job has %s", out)
		}
	})
	s.step("a long reload", func() {
		do("start", "web", 0)
		s.ok("n1", "systemctl", "--no-block", "reload", "web")
		do("check", "web", 0)
		do("stop", "web", 0)
	})
	s.step("a unit file that was removed", func() {
		do("start", "removed", 0)
		s.ok("n1", "sh", "-ec", fmt.Sprintf("rm %sremoved.service; systemctl daemon-reload", units))
		do("check", "removed", 0)
		do("stop", "removed", 0)
		s.says("n1", "inactive", "systemctl", "is-active", "removed")
	})
	s.step("nowayout", func() {
		s.ok("n1", "sh", "-ec", "modprobe softdog nowayout=1; systemctl start quorate; systemctl stop quorate")
		s.says("n1", "this machine resets in 10m0s", "journalctl", "--no-pager", "--unit=quorate")
		if out := s.ok("n1", "cat", "/sys/class/watchdog/watchdog0/timeout"); strings.TrimSpace(out) != "600" {
			t.Errorf("the timeout is %s", out)
		}
	})
}
