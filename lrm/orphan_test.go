package lrm

import (
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// lostStop starts a service and leaves its stop to no executor. Every further stop says
// "already stopped". It returns the process of the first.
func lostStop(t *testing.T, start string) (*rig, int) {
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.script("svc", `cd "$HA_RSCTMP"; case $1 in
start) `+start+`
;;
stop) [ -e there ] && exit 0; echo $$ >pid; touch there; until [ -e go ]; do sleep 0.01; done ;;
esac; exit 0`)
	r.do(op("svc", "start"))
	t.Cleanup(func() { proc.Kill(r.scripts.ProcessesOf("r1")) })
	r.Execute(op("svc", "stop"))
	eventually(t, "the stop runs", r.made)
	r.Close()
	return r, r.pid()
}

func killStop(t *testing.T, pid int) {
	t.Helper()
	if err := unix.Kill(-pid, unix.SIGKILL); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the stop is gone", func() bool { return !alive(pid) })
}

func (r *rig) successor(stopsKilled bool) *rig {
	return newRig(r.t, func(c *Config) { c.OCFRoot, c.RunDir, c.StopsKilled = r.root, r.run, stopsKilled })
}

func TestStopAfterALostOneEndsTheProcesses(t *testing.T) {
	for _, adopted := range []bool{false, true} {
		r, pid := lostStop(t, lockHolder)
		if !adopted {
			killStop(t, pid)
		}
		next := r.successor(false)
		if adopted {
			killStop(t, pid)
		}
		if res := next.do(op("svc", "stop")); !res.Succeeded() || len(next.scripts.ProcessesOf("r1")) > 0 {
			t.Errorf("adopted %t: %+v", adopted, res)
		}
	}
}

func TestLostStopThatEndedCostsNothing(t *testing.T) {
	for _, c := range []struct {
		start       string
		stopsKilled bool
	}{{`until [ -e go ]; do sleep 0.01; done >/dev/null 2>&1 &`, true}, {"true", false}} {
		r, pid := lostStop(t, c.start)
		r.write(filepath.Join(r.run, "go"), "")
		eventually(t, "the stop has ended", func() bool { return !alive(pid) })
		next := r.successor(c.stopsKilled)
		if res := next.do(op("svc", "stop")); !res.Succeeded() || len(next.Active()) > 0 {
			t.Errorf("%+v: %+v", c, res)
		}
	}
}

// Nothing shows whether a service without known processes is still stopping.
func TestStopKilledWithDaemonAndGuard(t *testing.T) {
	r, pid := lostStop(t, "true")
	killStop(t, pid)
	next := r.successor(true)
	if res := next.do(op("svc", "stop")); res.Succeeded() || len(next.Active()) != 1 {
		t.Errorf("%+v", res)
	}
}

// The server has left the agent's session and pipes, and the agent cannot find it yet.
func TestKilledStartLeavesNoServer(t *testing.T) {
	cgrouptest.New(t)
	for _, daemonDies := range []bool{false, true} {
		r := newRig(t, nil)
		r.script("svc", `cd "$HA_RSCTMP"; [ $1 = start ] || exit 0
setsid -f sh -c 'echo $$ >pid; touch there; exec sleep 100' </dev/null >/dev/null 2>&1; sleep 100`)
		t.Cleanup(func() { proc.Kill(r.scripts.ProcessesOf("r1")) })
		start := op("svc", "start")
		if !daemonDies {
			start.Timeout = 2 * time.Second
		}
		r.Execute(start)
		eventually(t, "the server runs", r.made)
		if daemonDies {
			r.successor(false)
		}
		eventually(t, "the server is gone", func() bool { return !alive(r.pid()) })
	}
}

func TestRejectedProbeOfWhatHasRunIsAFailure(t *testing.T) {
	for role, want := range map[string]int{"start": lrmcore.ErrGeneric, "promote": lrmcore.FailedPromoted} {
		for _, rejection := range []string{"exit 2", "exit 5", ""} {
			r := newRig(t, nil)
			r.script("svc", "exit 0")
			r.do(op("svc", role))
			probe := op("missing", "monitor")
			if rejection != "" {
				r.script("svc", rejection)
				probe = op("svc", "monitor")
			}
			if res := r.do(probe); res.RC != want || res.Status != lrmcore.Done || len(r.Active()) != 1 {
				t.Errorf("%q after a %s: %+v", rejection, role, res)
			}
		}
	}
}

// The monitor holds the lock by which its agent runs one action at a time.
func TestMonitorOfADeadDaemonDelaysNoStop(t *testing.T) {
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.script("svc", `cd "$HA_RSCTMP"; exec 9>lock; flock 9; [ $1 = monitor ] || exit 0; touch there; sleep 100`)
	r.do(op("svc", "start"))
	monitor := op("svc", "monitor")
	monitor.Timeout = time.Hour
	r.Execute(monitor)
	eventually(t, "the monitor runs", r.made)
	if res := r.successor(false).do(op("svc", "stop")); !res.Succeeded() {
		t.Errorf("%+v", res)
	}
}

func TestForceEndsADelay(t *testing.T) {
	r := newRig(t, nil)
	delay := lrmcore.Op{Resource: "r1", Class: "ocf", Provider: "quorate", Type: "Delay", Name: "start", Timeout: 10 * time.Second, Params: map[string]string{"startdelay": "0", "stopdelay": "1000"}}
	r.do(delay)
	if err := Force(t.Context(), r.cfg, delay); err != nil {
		t.Error(err)
	}
}
