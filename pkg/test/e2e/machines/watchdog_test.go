package machines

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// watched is a site of three directors, of which the first is a machine with a
// software watchdog and the preferred home of the address.
type watched struct {
	*site
	m        *vm.Machine
	wire     *lab.Wire
	deadtime time.Duration
}

func newWatched(t *testing.T, args ...string) *watched {
	s := newSite(t, "public", "heartbeat")
	w := &watched{site: s}
	w.m = s.machine(vm.Spec{Name: "litsha21", Disk: 32, Loadable: []string{"softdog"}, Memory: 256,
		Links: []lab.Link{link("eth0", "public", "192.168.71.201/24"), link("eth1", "heartbeat", "192.168.68.201/24")}})
	if w.m == nil {
		t.FailNow()
	}
	for i, name := range []string{"litsha22", "litsha23"} {
		s.node(name, link("eth0", "public", fmt.Sprintf("192.168.71.%d/24", 202+i)), link("eth1", "heartbeat", fmt.Sprintf("192.168.68.%d/24", 202+i)))
	}
	client := s.node("client", link("eth0", "public", "192.168.71.10/24"))
	w.deadtime = s.deadtime()
	t.Logf("booted in %v: deadtime %v", s.slow.Round(time.Second), w.deadtime)
	hacf := fmt.Sprintf(`node litsha22 litsha23 litsha21
keepalive %dms
deadtime %dms
initdead %dms
ucast eth1 192.168.68.201
ucast eth1 192.168.68.202
ucast eth1 192.168.68.203
watchdog /dev/watchdog
crm yes
`, w.deadtime.Milliseconds()/10, w.deadtime.Milliseconds(), w.deadtime.Milliseconds()+1000)
	for _, name := range []string{"litsha21", "litsha22", "litsha23"} {
		s.write(name, "/etc/ha.d/ha.cf", hacf)
		s.write(name, "/etc/ha.d/authkeys", authkeys)
	}
	s.start("litsha21", args...)
	s.start("litsha22", "--no-watchdog")
	s.start("litsha23", "--no-watchdog")
	s.says("litsha22", "Online: [ litsha21 litsha22 litsha23 ]", "crm_mon", "-1")
	s.ok("litsha22", "cibadmin", "-M", "-c", "-o", "crm_config", "-X", `<cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set>`)
	s.ok("litsha22", "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="IPaddr_1" class="ocf" provider="heartbeat" type="IPaddr">
<instance_attributes id="i"><nvpair id="i-ip" name="ip" value="192.168.71.205"/><nvpair id="i-nic" name="nic" value="eth0"/></instance_attributes>
<operations><op id="i-mon" name="monitor" interval="5s" timeout="5s"/></operations></primitive>`)
	s.ok("litsha22", "cibadmin", "-C", "-o", "constraints", "-X", `<rsc_location id="home" rsc="IPaddr_1" node="litsha21" score="200"/>`)
	var err error
	if w.wire, err = client.NewWire("eth0", floating, 50*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.wire.Stop)
	return w
}

// deadtime is one that a machine of this speed keeps.
func (s *site) deadtime() time.Duration {
	return min(max(s.slow/2, 6*time.Second), 12*time.Second).Truncate(time.Second)
}

// answers waits until this host answers for the address.
func (w *watched) answers(name string) {
	w.t.Helper()
	mac := lab.MAC(name, "eth0").String()
	w.until(name+" answers for the address", func() (bool, string) {
		got := w.wire.Answers(time.Now().Add(-300*time.Millisecond), time.Now())
		return slices.ContainsFunc(got, func(a lab.Answer) bool { return a.MAC == mac && a.ARP }), fmt.Sprint(got)
	})
}

// moved waits until another host than the machine answers.
func (w *watched) moved() {
	w.t.Helper()
	mac := lab.MAC("litsha21", "eth0").String()
	w.until("another director answers for the address", func() (bool, string) {
		got := w.wire.Answers(time.Now().Add(-300*time.Millisecond), time.Now())
		return slices.ContainsFunc(got, func(a lab.Answer) bool { return a.MAC != mac && a.ARP }), fmt.Sprint(got)
	})
}

// rejoin starts the daemon after a reset and waits until the address is home.
func (w *watched) rejoin(boots int) {
	w.t.Helper()
	if err := w.m.AwaitBoot(w.patience(), boots); err != nil {
		w.t.Fatal(err)
	}
	w.start("litsha21")
	w.answers("litsha21")
}

// TestWatchdog: on a kernel with a watchdog, a director that hangs or was frozen does
// not answer for the address once another has it.
func TestWatchdog(t *testing.T) {
	seedrow.Shows(t, "002-021", "002-058")
	w := newWatched(t)
	w.answers("litsha21")
	if out := w.ok("litsha21", "dmesg"); !strings.Contains(out, "softdog") {
		t.Errorf("the driver is not loaded:\n%s", out)
	}

	w.step("frozen", func() {
		began, events := time.Now(), len(w.m.Events())
		if err := w.m.Freeze(); err != nil {
			t.Fatal(err)
		}
		w.moved()
		<-time.After(time.Until(began.Add(w.deadtime * 3 / 2)))
		woke := time.Now()
		if err := w.m.Thaw(); err != nil {
			t.Fatal(err)
		}
		e, err := w.m.AwaitEvent(w.patience(), "RESET", events)
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("moved, and reset %v after it woke: %+v", e.At.Sub(woke).Round(time.Millisecond), e)
		w.overlap(began)
	})
	w.rejoin(2)

	w.step("hung", func() {
		began, events := time.Now(), len(w.m.Events())
		w.ok("litsha21", "sh", "-c", "kill -STOP $(pidof quorate)")
		e, err := w.m.AwaitEvent(w.patience(), "RESET", events)
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("reset %v after daemon and guard were stopped", e.At.Sub(began).Round(time.Millisecond))
		w.moved()
		w.overlap(began)
	})
	w.rejoin(3)

	w.step("stopped in order", func() {
		events := len(w.m.Events())
		w.stop("litsha21")
		if out := w.ok("litsha21", "dmesg"); strings.Contains(out, "watchdog did not stop") {
			t.Errorf("the device was not closed in order:\n%s", out)
		}
		<-time.After(w.deadtime + 2*time.Second)
		if got := w.m.Events()[events:]; len(got) != 0 {
			t.Errorf("a machine whose daemon was stopped in order is reset: %+v", got)
		}
	})
}

// stuck is an init script of a service that does not stop.
const stuck = `#!/bin/sh
case $1 in
start) touch /run/stuck;;
status) [ -e /run/stuck ] || exit 3;;
stop) exit 1;;
esac
`

// TestSysrq: without a watchdog, a node whose daemon is dead and whose service does not
// stop is reset by the kernel's emergency key.
func TestSysrq(t *testing.T) {
	w := newWatched(t, "--no-watchdog")
	w.write("litsha21", "/etc/init.d/stuck", stuck)
	w.ok("litsha22", "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="stuck" class="lsb" type="stuck"/>`)
	w.says("litsha21", "/run/stuck", "sh", "-c", "ls /run/stuck")
	began, events := time.Now(), len(w.m.Events())
	if err := w.daemons["litsha21"].Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	e, err := w.m.AwaitEvent(w.patience(), "RESET", events)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("reset %v after the daemon was killed", e.At.Sub(began).Round(time.Millisecond))
	w.moved()
	w.overlap(began)
}

// overlap fails if two directors claimed the address at once since then.
func (w *watched) overlap(since time.Time) {
	w.t.Helper()
	if d := w.wire.Overlap(since, time.Now()); d > 0 {
		w.t.Errorf("two directors answered for the address for %v: %v", d, w.wire.Answers(since, time.Now()))
	}
}
