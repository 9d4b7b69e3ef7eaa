package lrm

import (
	"net"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

func TestIPv6ProbeCountsOnlyALocalAddress(t *testing.T) {
	cases := map[string]int{"2001:db8::77": lrmcore.NotRunning}
	if l, err := net.Listen("tcp6", "[::1]:0"); err == nil {
		cases["::1"], _ = lrmcore.OK, l.Close()
	}
	for ip, want := range cases {
		r := lrmcore.Result{Op: lrmcore.Op{Class: "ocf", Provider: "heartbeat", Type: "IPv6addr", Name: "monitor", TransitionKey: "1:1:7:dc", Params: map[string]string{"ipv6addr": ip}}}
		if checkIPv6Monitor(&r); r.RC != want {
			t.Errorf("%s: code %d, want %d", ip, r.RC, want)
		}
	}
}

func TestMySQLWithoutAFreeConnectionIsShutDownBySignal(t *testing.T) {
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.write(filepath.Join(r.run, "mariadbd"), `trap "touch flushed; exit" TERM; touch there; while :; do sleep 0.01; done`)
	r.write(filepath.Join(r.root, "init.d", "mariadb"), `cd `+r.run+`; exec >/dev/null 2>&1
if [ $1 = start ]; then ./mariadbd & else [ -e flushed ]; fi`)
	t.Cleanup(func() { proc.Kill(r.scripts.ProcessesOf("r1")) })
	for _, name := range []string{"start", "stop"} {
		o := op("mariadb", name)
		o.Class, o.Provider = "lsb", ""
		if res := r.do(o); !res.Succeeded() {
			t.Fatalf("%s: %+v", name, res)
		}
		eventually(t, "the server has run", r.made)
	}
}

func TestStopIsRepeatedWhenAKilledMySQLHasEnded(t *testing.T) {
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.write(filepath.Join(r.root, "resource.d", "heartbeat", "mysql"), `cd `+r.run+`; exec >/dev/null 2>&1
case $1 in
start) sleep 1000 & echo $! >pid;;
stop) [ -e killed ] || { touch killed; kill -KILL $(cat pid); false; };;
esac`)
	t.Cleanup(func() { proc.Kill(r.scripts.ProcessesOf("r1")) })
	for _, name := range []string{"start", "stop"} {
		o := op("mysql", name)
		o.Provider = "heartbeat"
		if res := r.do(o); !res.Succeeded() {
			t.Fatalf("%s: %+v", name, res)
		}
	}
}
