package lrmcore

import (
	"maps"
	"testing"
	"time"
)

// bench drives a core by hand.
type bench struct {
	t    *testing.T
	c    *Core
	now  time.Time
	last Result
}

func newBench(t *testing.T) *bench {
	b := &bench{t: t, now: time.Unix(1000, 0)}
	b.c = New(4, func(r Result) { b.last = r })
	return b
}

// does executes one operation, which ends so, and returns its parameters.
func (b *bench) does(op Op, status Status, rc int) map[string]string {
	b.t.Helper()
	b.c.Submit(op, b.now)
	return b.ends(status, rc)
}

func (b *bench) ends(status Status, rc int) map[string]string {
	b.t.Helper()
	out := b.c.Tick(b.now)
	if len(out) != 1 {
		b.t.Fatalf("%d operations begin", len(out))
	}
	b.c.Finished(out[0], Result{Op: *out[0].Op(), Status: status, RC: rc}, b.now)
	b.now = b.now.Add(time.Second)
	return out[0].Op().Params
}

// What a probe could not find out may be active: it goes with all the rest at the
// end of the lease, before another node starts it. What cannot be there stays
// unknown, or a node without the software would have to be reset.
func TestFailedProbeMayBeActive(t *testing.T) {
	for _, tc := range []struct {
		status Status
		rc     int
		stops  bool
	}{
		{Done, OK, true}, {Done, FailedPromoted, true}, {Done, ErrGeneric, true}, {TimedOut, ErrGeneric, true}, {Failed, ErrGeneric, true}, {Done, ErrPerm, true}, {Done, 77, true},
		{Done, NotRunning, false}, {Done, ErrInstalled, false}, {Done, ErrArgs, false}, {Done, ErrConfigured, false}, {NotSupported, ErrUnimplemented, false},
	} {
		b := newBench(t)
		b.does(Op{Resource: "r", Name: "monitor", Params: map[string]string{"ip": "10.0.0.1"}}, tc.status, tc.rc)
		plan := b.c.Plan(stopRules{}.plan(b.now, 0))
		if stops := len(plan) == 1 && plan[0].Op.Name == "stop" && plan[0].Op.Params["ip"] == "10.0.0.1"; stops != tc.stops {
			t.Errorf("after a probe with status %d and code %d the plan is %+v", tc.status, tc.rc, plan)
		}
		if !tc.stops {
			continue
		}
		b.does(plan[0].Op, Done, OK)
		if a := b.c.Active(); len(a) != 0 {
			t.Errorf("active after the stop: %v", a)
		}
	}
	// A promotable one may be the promoted: that it may stay unpromoted does not save it.
	b := newBench(t)
	b.does(Op{Resource: "db", Name: "monitor"}, TimedOut, ErrGeneric)
	if left := b.c.Plan(stopRules{demotes: []string{"db"}}.plan(b.now, 0)); len(left) != 1 {
		t.Errorf("to release: %v", left)
	}
	b.does(Op{Resource: "db", Name: "monitor"}, Done, NotRunning)
	if a := b.c.Active(); len(a) != 0 {
		t.Errorf("a later probe found nothing, and active is %v", a)
	}
}

// A probe that the release itself ends says nothing: it counts as never begun, or a
// healthy copy elsewhere would be stopped for a second one here.
func TestProbeCutByARelease(t *testing.T) {
	b := newBench(t)
	b.endProbe(Failed, ErrGeneric)
	if b.last.Status != Cancelled || !b.last.Refused || len(b.c.History()) != 0 {
		t.Errorf("the probe was told as %+v", b.last)
	}
}

// endProbe lets a stop sequence interrupt the probe of an active resource, which then ends so.
func (b *bench) endProbe(status Status, rc int) {
	b.does(Op{Resource: "r", Name: "start"}, Done, OK)
	b.c.Forget("r")
	b.c.Submit(Op{Resource: "r", Name: "monitor"}, b.now)
	out := b.c.Tick(b.now)
	b.c.StopBy(stopRules{}.plan(b.now, time.Minute), b.now)
	b.c.Step(b.now)
	b.c.Finished(out[0], Result{Op: *out[0].Op(), Status: status, RC: rc}, b.now)
}

// A probe asks for the resource that runs, not for the one that is configured by
// now, and its result tells with which parameters that is.
func TestProbeAsksForWhatRuns(t *testing.T) {
	params := func(ip string) map[string]string {
		return map[string]string{"ip": ip, "CRM_meta_timeout": "20000"}
	}
	b := newBench(t)
	b.does(Op{Resource: "r", Type: "IPaddr", Name: "start", Params: params("10.0.0.1")}, Done, OK)
	b.c.Forget("r")
	probe := Op{Resource: "r", Type: "IPaddr", Name: "monitor", Params: params("10.0.0.2")}
	if got := b.does(probe, Done, OK); !maps.Equal(got, params("10.0.0.1")) || !maps.Equal(b.last.Op.Params, got) {
		t.Errorf("the probe asks for %v and tells of %v", got, b.last.Op.Params)
	}
	other := probe
	other.Type = "Route"
	if got := b.does(other, Done, OK); got["ip"] != "10.0.0.2" {
		t.Errorf("another agent got %v", got)
	}
	// Where it failed, wrong parameters may be why, and new ones the cure.
	b.does(Op{Resource: "r", Type: "IPaddr", Name: "stop"}, Done, ErrGeneric)
	b.c.Forget("r")
	if got := b.does(probe, Done, NotRunning); got["ip"] != "10.0.0.2" {
		t.Errorf("after a failed stop the probe asks for %v", got)
	}
}

// The DC would take the answer for a release, although the stop has not begun.
func TestInterruptedProbeDoesNotRelease(t *testing.T) {
	for _, rc := range []int{NotRunning, ErrInstalled, ErrArgs, ErrConfigured} {
		b := newBench(t)
		b.endProbe(Done, rc)
		if b.last.Status != Cancelled || !b.last.Refused || len(b.c.Active()) != 1 {
			t.Errorf("code %d is reported as %+v; active: %v", rc, b.last, b.c.Active())
		}
	}
}

func TestTolerantProbe(t *testing.T) {
	op := Op{Resource: "r", Name: "start"}
	for _, c := range []struct {
		left     Leftover
		rc, want int
	}{
		{Leftover{Op: op}, ErrGeneric, OK},
		{Leftover{Op: op}, NotRunning, OK},
		{Leftover{Op: op}, RunningPromoted, RunningPromoted},
		{Leftover{Op: op}, FailedPromoted, RunningPromoted},
		{Leftover{Op: op, Promoted: true}, ErrGeneric, RunningPromoted},
		{Leftover{Op: op, InFlight: true}, ErrGeneric, ErrGeneric},
		{Leftover{Op: Op{Resource: "r", RoleLost: true}}, OK, FailedPromoted},
	} {
		b := newBench(t)
		b.c.Inherit(c.left)
		if b.does(Op{Resource: "r", Name: "monitor", Tolerant: true}, Done, c.rc); b.last.RC != c.want || len(b.c.Active()) != 1 {
			t.Errorf("%+v: code %d, active: %v", c, b.last.RC, b.c.Active())
		}
	}
}

func TestStopOfAProbeHasItsOwnTimeout(t *testing.T) {
	b := newBench(t)
	b.does(Op{Resource: "r", Name: "start"}, Done, OK)
	b.does(Op{Resource: "r", Name: "monitor", Timeout: time.Second, StopTimeout: time.Hour}, Done, NotRunning)
	out := b.c.Tick(b.now)
	if len(out) != 1 {
		t.Fatalf("%d operations follow", len(out))
	}
	if op := out[0].Op(); op.Name != "stop" || op.Timeout != time.Hour {
		t.Errorf("%s follows with the timeout %v", op.Name, op.Timeout)
	}
}

func TestStopOfARemovedInstanceSaysWhichItWas(t *testing.T) {
	started := map[string]string{"CRM_meta_clone": "2", "CRM_meta_globally_unique": "true", "CRM_meta_clone_max": "3"}
	for _, now := range []map[string]string{nil, {"CRM_meta_clone": "0", "CRM_meta_globally_unique": "false"}} {
		b := newBench(t)
		b.does(Op{Resource: "r:2", Name: "start", Params: started}, Done, OK)
		b.does(Op{Resource: "r:2", Name: "stop", Params: now}, Done, OK)
		for name, want := range started {
			if got := b.last.Op.Params[name]; got != want {
				t.Errorf("a stop with %v has %s=%q, want %q", now, name, got, want)
			}
		}
	}
}

func TestOperationsGetTheirOwnInstanceAttributes(t *testing.T) {
	for _, name := range []string{"stop", "demote", "notify"} {
		b := newBench(t)
		b.does(Op{Resource: "r", Name: "start", Params: map[string]string{"file": "old"}, OwnParams: OwnParams{name: {"wait": "1", "mode": "slow"}}}, Done, OK)
		b.c.SetOwnParams(map[string]OwnParams{"r": {name: {"wait": "2", "mode": "slow"}, "other": {"file": "other"}}})
		b.does(Op{Resource: "r", Name: name, Params: map[string]string{"file": "new"}, OwnParams: OwnParams{name: {"mode": "fast"}}}, Done, OK)
		if p := b.last.Op.Params; p["file"] != "old" || p["wait"] != "2" || p["mode"] != "fast" {
			t.Errorf("%s has %v", name, p)
		}
	}
}

// Only its start says that a script without "status" runs.
func TestRestartRemembersThatAStartFailed(t *testing.T) {
	for _, c := range []struct {
		status Status
		rc     int
		runs   bool
	}{{Done, OK, true}, {Done, ErrGeneric, false}, {TimedOut, ErrGeneric, false}} {
		old, b := newBench(t), newBench(t)
		old.does(Op{Resource: "r", Class: "heartbeat", Name: "start"}, c.status, c.rc)
		b.c.Inherit(old.c.Held()[0])
		b.does(Op{Resource: "r", Class: "heartbeat", Name: "monitor"}, Done, NotRunning)
		next := b.c.Tick(b.now)
		if stops := len(next) == 1 && next[0].Op().Name == "stop"; stops == c.runs || c.runs && b.last.RC != OK {
			t.Errorf("%+v: the probe has code %d, and a stop follows: %v", c, b.last.RC, stops)
		}
	}
}
