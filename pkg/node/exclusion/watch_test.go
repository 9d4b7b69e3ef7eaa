package exclusion

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

const leaseEnd = int64(time.Hour)

// sight is the guard's view some time after the end of the lease, with a live daemon.
func sight(resource string, after time.Duration) Sight {
	op := lrmcore.Op{Resource: resource, Name: "start", Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
	if resource == "ip" {
		op.Type = "IPaddr2"
	}
	now := leaseEnd + int64(after)
	return Sight{Now: now, LeaseEnd: leaseEnd, Pulse: now, Held: []lrmcore.Leftover{{Op: op, Active: true}}}
}

func samplePlan(t *testing.T, device, watchdog bool) *Plan {
	r, s := sampleRules(t, "60s"), Situation{Means: means}
	r.Fencing, r.Device, s.Watchdog = device, device, watchdog
	return r.Plan(s, r.Want(s, exclusive))
}

func TestGuardActsAtEachDeadline(t *testing.T) {
	for _, c := range []struct {
		resource              string
		device                bool
		after                 time.Duration
		withdraw, kill, reset int
	}{
		{"ip", false, 2999 * time.Millisecond, 0, 0, 0},
		{"ip", false, 3 * time.Second, 1, 0, 0},
		{"ip", true, 3 * time.Second, 1, 0, 0},
		{"web", false, 3 * time.Second, 0, 1, 0},
		{"web", false, 4 * time.Second, 0, 1, 1},
		{"db", false, 59 * time.Second, 0, 0, 0},
		{"db", false, 61 * time.Second, 0, 1, 1},
		{"db", true, time.Hour, 0, 0, 0},
		{"cache", false, time.Hour, 0, 0, 0},
	} {
		v := new(Watch).Look(samplePlan(t, c.device, false), sight(c.resource, c.after))
		if len(v.Withdraw) != c.withdraw || len(v.Kill) != c.kill || len(v.Reset) != c.reset || v.Hung {
			t.Errorf("%+v: %+v", c, v)
		}
	}
}

func TestGuardReplacesASilentDaemon(t *testing.T) {
	for resource, want := range map[string]bool{"db": true, "ip": false} {
		s := sight(resource, 2*time.Second)
		s.Pulse = 0
		if v := new(Watch).Look(samplePlan(t, false, false), s); v.Hung != want {
			t.Errorf("holding %s: %+v", resource, v)
		}
	}
}

// Only a start can bring back an address that the guard has removed, so only that makes a short silence dangerous.
func TestSilenceDuringAnOperationOfAnAddress(t *testing.T) {
	for _, c := range []struct {
		op      string
		silence time.Duration
		hung    bool
	}{{"start", 3 * time.Second, true}, {"stop", 3 * time.Second, false}, {"stop", time.Minute, true}} {
		s := sight("ip", c.silence)
		s.Pulse, s.Held[0].Op.Name, s.Held[0].InFlight = 0, c.op, true
		if v := new(Watch).Look(samplePlan(t, false, false), s); v.Hung != c.hung || len(v.Withdraw) != 1 {
			t.Errorf("%+v: %+v", c, v)
		}
	}
}

func TestWatchdogFiresByTheDeadline(t *testing.T) {
	v := new(Watch).Look(samplePlan(t, false, true), sight("db", time.Second))
	if got := time.Duration(v.PetUntil-leaseEnd) + means.Timing.Watchdog; got != time.Minute {
		t.Errorf("the watchdog fires %v after the end of the lease", got)
	}
}

func TestNewLeaseDoesNotExcuseAMissedDeadline(t *testing.T) {
	var w Watch
	p := samplePlan(t, false, false)
	w.Look(p, sight("web", 3*time.Second))
	s := sight("web", 4*time.Second)
	s.LeaseEnd = s.Now + int64(time.Second)
	if v := w.Look(p, s); len(v.Reset) != 1 {
		t.Errorf("%+v", v)
	}
}

// Before the deadline nobody has taken over yet, and a timely reset keeps it so.
func TestEarlyWakeUpPostponesNoResetThatForceCannotReplace(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*lrmcore.Op)
		resets int
	}{
		"processes":   {func(*lrmcore.Op) {}, 0},
		"unreachable": {func(op *lrmcore.Op) { op.Unreachable = true }, 1},
		"guest":       {func(op *lrmcore.Op) { op.Type = "VirtualDomain" }, 1},
		"file system": {func(op *lrmcore.Op) { op.Type = "Filesystem" }, 1},
		"mount unit":  {func(op *lrmcore.Op) { op.Device = "/dev/sdb" }, 1},
	} {
		w, p, resets := new(Watch), samplePlan(t, false, false), 0
		for i, after := range []time.Duration{2900 * time.Millisecond, 3 * time.Second, 4 * time.Second} {
			s := sight("web", after)
			s.Late = i == 0
			c.change(&s.Held[0].Op)
			resets += len(w.Look(p, s).Reset)
		}
		if resets != c.resets {
			t.Errorf("%s: %d resets", name, resets)
		}
	}
}

func TestGuardThatWasFrozenTriesForceFirst(t *testing.T) {
	s := sight("web", time.Minute)
	s.Late = true
	if v := new(Watch).Look(samplePlan(t, false, false), s); len(v.Kill) != 1 || len(v.Reset) != 0 {
		t.Errorf("%+v", v)
	}
}
