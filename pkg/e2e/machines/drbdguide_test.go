package machines

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lab"
	"github.com/quorate/quorate/pkg/lab/vm"
)

// TestDRBDGuide follows docs/drbd.md with real DRBD, systemd and watchdogs. The cluster must have
// no finding, with QUORATE_LONG=1 for ten minutes, and must name a standby that cannot take over.
func TestDRBDGuide(t *testing.T) {
	const units = "/etc/systemd/system/"
	guide, err := os.ReadFile("../../../docs/drbd.md")
	if err != nil {
		t.Fatal(err)
	}
	s := newSite(t, "public", "second")
	bin, _ := program(t)
	c := mirrored(couple{names: [2]string{"n1", "n2"}})
	var boots sync.WaitGroup
	for i, name := range c.names {
		spec := vm.Spec{Name: name, Files: map[string]string{"/usr/bin/quorate": bin}, Loadable: []string{"softdog"},
			Links: []lab.Link{link("eth0", "public", fmt.Sprintf("192.0.2.%d/24", 1+i)), link("eth1", "second", fmt.Sprintf("10.1.1.%d/24", 101+i))},
			Texts: map[string]string{
				units + "www.service":     "[Service]\nExecStart=/usr/bin/busybox httpd -f -p 80 -h /srv\n",
				units + "quorate.service": "[Service]\nType=notify\nExecStart=/usr/bin/quorate run\nKillMode=process\n",
			}}
		c.adapt(i, &spec)
		boots.Go(func() { s.server(spec) })
	}
	s.node("n3", link("eth0", "public", "192.0.2.3/24"))
	boots.Wait()
	if t.Failed() {
		return
	}
	t.Cleanup(func() { s.keepJournals(c.names[:]...) })

	join := regexp.MustCompile(`quorate join \S+`).FindString(s.ok("n1", "quorate", "init", "n1=192.0.2.1", "n2=192.0.2.2", "--arbiter", "n3=192.0.2.3"))
	for _, name := range []string{"n2", "n3"} {
		s.ok(name, strings.Fields(join)...)
	}
	for _, name := range []string{"n1", "n2", "n3"} { // an emulated machine is too slow for the usual timers
		s.ok(name, "sh", "-ec", `sed -i '/^keepalive\|^warntime\|^deadtime\|^initdead/d' /etc/ha.d/ha.cf; printf 'keepalive 2\ndeadtime 30\nwatchdog /dev/watchdog\n' >>/etc/ha.d/ha.cf`)
	}
	for i, name := range c.names {
		s.ok(name, "sh", "-exc", c.prepare+"mkdir -p /srv; drbdadm up r0", "prepare", fmt.Sprint(101+i))
	}
	s.says("n1", "ds:UpToDate/UpToDate", "cat", "/proc/drbd")
	if _, err := s.nodes["n3"].Start("/lab/bin/quorate", "arbiter"); err != nil {
		t.Fatal(err)
	}
	for _, name := range c.names {
		s.ok(name, "sh", "-ec", "drbdadm down r0; systemctl start dbus quorate")
	}
	s.says("n1", "n1, n2, n3 (arbiter) online", "quorate", "status")
	for _, command := range regexp.MustCompile(`(?m)^    quorate .*`).FindAllString(string(guide), -1) {
		s.ok("n1", "sh", "-c", strings.ReplaceAll(command, "nginx", "www"))
	}
	owner, standby := "n1", "n2"
	if !strings.Contains(s.ok(owner, "cat", "/proc/mounts"), " /srv ") {
		owner, standby = standby, owner
	}
	s.ok(owner, "sh", "-c", "echo mirrored >/srv/index.html")
	s.says("n3", "mirrored", "curl", "-sm2", "http://192.0.2.10/")

	clean := func(name, command string) (bool, string) {
		out, code := s.run(name, "quorate", command, "--json")
		return code == 0 && regexp.MustCompile(`"findings": *\[\]`).MatchString(out), out
	}
	s.until("no finding", func() (bool, string) { return clean(standby, "doctor") })
	if os.Getenv("QUORATE_LONG") != "" {
		for round := range 20 {
			time.Sleep(30 * time.Second)
			if ok, seen := clean(c.names[round%2], "status"); !ok {
				t.Fatalf("a finding after %d s: %s", 30*(round+1), seen)
			}
		}
	}
	s.step("the unit is masked on the standby", func() {
		s.ok(standby, "systemctl", "mask", "--runtime", "www")
		s.ok(standby, "mv", units+"www.service", "/run/")
		s.ok(standby, "systemctl", "daemon-reload")
		s.says(owner, "masked", "quorate", "doctor")
		s.ok(standby, "sh", "-ec", "mv /run/www.service "+units+"; systemctl unmask --runtime www")
		s.until("no finding", func() (bool, string) { return clean(owner, "doctor") })
	})
	s.step("a failover", func() {
		s.ok(owner, "quorate", "node", "standby", owner)
		s.says(standby, " /srv ", "cat", "/proc/mounts")
		s.says("n3", "mirrored", "curl", "-sm2", "http://192.0.2.10/")
	})
}
