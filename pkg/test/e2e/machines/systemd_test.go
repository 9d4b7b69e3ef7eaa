package machines

import (
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// TestSystemd: with systemd as the first process our unit starts the daemon at boot, and
// again after a reset by the watchdog; "systemctl stop" hands the resources over before it
// returns.
func TestSystemd(t *testing.T) {
	s := newSite(t, "public", "heartbeat")
	const shared = "192.168.30.50"
	hacf := "node alpha beta\nkeepalive 1\ndeadtime 10\ninitdead 12\nucast eth1 10.1.1.1\nucast eth1 10.1.1.2\nauto_failback on\nwatchdog /dev/watchdog\n"
	files := map[string]string{"/etc/ha.d/ha.cf": hacf, "/etc/ha.d/authkeys": authkeys, "/etc/ha.d/haresources": "alpha " + shared + "/24/eth0\n"}
	s.node("beta", link("eth0", "public", "192.168.30.2/24"), link("eth1", "heartbeat", "10.1.1.2/24"))
	for name, text := range files {
		s.write("beta", name, text)
	}
	s.start("beta", "--no-watchdog")
	m := s.machine(vm.Spec{Name: "alpha", Systemd: true, Memory: 384, Disk: 32, Loadable: []string{"softdog"}, Texts: files,
		Files: map[string]string{"/lib/systemd/system/quorate.service": "../../../../docs/examples/quorate.service"},
		// As "systemctl enable quorate" and "make install" link them.
		Symlinks: map[string]string{"/etc/systemd/system/multi-user.target.wants/quorate.service": "/lib/systemd/system/quorate.service", "/usr/local/bin/quorate": "/lab/bin/quorate"},
		Links:    []lab.Link{link("eth0", "public", "192.168.30.1/24"), link("eth1", "heartbeat", "10.1.1.1/24")}})
	if m == nil {
		t.FailNow()
	}
	has := func(name string) {
		t.Helper()
		s.says(name, "inet "+shared+"/24", "ip", "-4", "addr", "show", "dev", "eth0")
	}
	state := func() string {
		out, _ := s.run("alpha", "systemctl", "show", "--property=ActiveState,SubState,Result", "quorate")
		return strings.Join(strings.Fields(out), " ")
	}
	s.step("the unit starts at boot", func() {
		if out := s.ok("alpha", "cat", "/proc/1/comm"); out != "systemd\n" {
			t.Fatalf("the first process is %s", out)
		}
		has("alpha")
		if got := state(); got != "Result=success ActiveState=active SubState=running" {
			t.Error(got)
		}
	})
	s.step("systemctl stop hands the address over", func() {
		s.ok("alpha", "systemctl", "stop", "quorate")
		if out := s.ok("alpha", "ip", "addr", "show", "dev", "eth0"); strings.Contains(out, shared) {
			t.Errorf("the unit has stopped, and the address is here:\n%s", out)
		}
		has("beta")
		if got := state(); got != "Result=success ActiveState=inactive SubState=dead" {
			t.Error(got)
		}
	})
	s.step("systemctl start takes it back", func() {
		s.ok("alpha", "systemctl", "start", "quorate")
		if out := s.ok("alpha", "crm_mon", "-1"); !strings.Contains(out, "alpha") {
			t.Errorf("the unit has started, and the daemon does not answer:\n%s", out)
		}
		has("alpha")
	})
	s.step("a daemon that dies is started again", func() {
		s.ok("alpha", "systemctl", "kill", "--kill-whom=main", "--signal=KILL", "quorate")
		s.until("another daemon", func() (bool, string) {
			out, _ := s.run("alpha", "systemctl", "show", "--property=NRestarts,ActiveState", "quorate")
			return strings.Contains(out, "NRestarts=1") && strings.Contains(out, "ActiveState=active"), out
		})
		has("alpha")
	})
	s.step("the watchdog resets a node that hangs, and it returns", func() {
		events := len(m.Events())
		s.ok("alpha", "sh", "-c", "kill -STOP $(pidof quorate)")
		if _, err := m.AwaitEvent(s.patience(), "RESET", events); err != nil {
			t.Fatal(err)
		}
		has("beta")
		if err := m.AwaitBoot(s.patience(), 2); err != nil {
			t.Fatal(err)
		}
		has("alpha")
	})
	if err := s.daemons["beta"].Signal(syscall.SIGTERM); err != nil {
		t.Error(err)
	}
}
