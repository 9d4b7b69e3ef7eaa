package lrmcore

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

// play runs a story on a core. A step is an operation and its answer: a return code, T for a
// timeout, or U for the usage message of a v1 script. "+" marks one that the core begins by itself.
func play(t *testing.T, c *Core, story string) {
	t.Helper()
	now := time.Unix(1, 0)
	for i, step := range strings.Fields(story) {
		name, answer, _ := strings.Cut(step, "=")
		o := act("a", name)
		o.Class, o.TransitionKey = "heartbeat", strconv.Itoa(i)+":1:0:x"
		switch name {
		case "cleanup":
			c.Forget("a")
			continue
		case "reprobe":
			c.DropHistory("a")
			continue
		case "probe", "unmanaged":
			o.Name, o.Unmanaged = "monitor", name == "unmanaged"
		case "monitor":
			o.Interval = time.Hour
		}
		own, added := strings.CutPrefix(name, "+")
		if !added {
			c.Submit(o, now)
		}
		due := c.Tick(now)
		if len(due) != 1 || added && due[0].Op().Name != own {
			t.Fatalf("%s: %d executions at %s", story, len(due), step)
		}
		r := Result{Op: *due[0].Op(), Output: "stopped"}
		switch answer {
		case "T":
			r.RC, r.Status = ErrGeneric, TimedOut
		case "U":
			r.RC, r.Output = NotRunning, "Usage: a start|stop"
		default:
			r.RC, _ = strconv.Atoi(answer)
		}
		c.Finished(due[0], r, now)
	}
	if rest := c.Tick(now); len(rest) > 0 {
		t.Fatalf("%s: %s follows", story, rest[0].Op().Name)
	}
}

func TestOnlyAProofReleases(t *testing.T) {
	type outcome struct {
		held bool
		rc   int // as reported last
	}
	for story, want := range map[string]outcome{
		"start=0 stop=0":                   {false, OK},
		"start=0 stop=1 stop=0":            {false, OK},
		"start=0 stop=T stop=0":            {true, ErrGeneric},
		"start=0 stop=T probe=0 stop=0":    {false, OK},
		"start=0 stop=T cleanup probe=7":   {false, NotRunning},
		"start=0 monitor=7":                {true, NotRunning},
		"start=0 migrate_to=0":             {true, OK},
		"start=0 cleanup probe=7 +stop=0":  {false, NotRunning},
		"start=0 cleanup probe=7 +stop=1":  {true, ErrGeneric},
		"start=0 cleanup unmanaged=7":      {false, NotRunning},
		"start=0 cleanup probe=U":          {true, OK},
		"start=0 cleanup unmanaged=U":      {true, OK},
		"start=0 migrate_to=1 unmanaged=7": {true, ErrGeneric},

		"start=0 reprobe unmanaged=7":            {true, ErrGeneric},
		"start=0 stop=T reprobe probe=7 +stop=0": {true, ErrGeneric},

		"start=0 migrate_to=0 unmanaged=7 +stop=0": {false, NotRunning},
		"start=0 migrate_to=0 probe=0 unmanaged=7": {true, ErrGeneric},

		"probe=U":                               {false, NotRunning},
		"probe=1 probe=7":                       {false, NotRunning},
		"migrate_expect=0 probe=7":              {true, NotRunning},
		"migrate_expect=0 stop=0":               {false, OK},
		"migrate_expect=0 migrate_from=0":       {true, OK},
		"start=0 stop=1 cleanup start=0 stop=T": {true, ErrGeneric},
	} {
		var last Result
		c := New(4, func(r Result) { last = r })
		play(t, c, story)
		if got := (outcome{len(c.Held()) > 0, last.RC}); got != want {
			t.Errorf("%s: %+v, want %+v", story, got, want)
		}
	}
}

// stopping is a core whose lease has ended, with force due after two seconds.
type stopping struct {
	*Core
	now time.Time
}

func newStopping(t *testing.T, story string, timeout time.Duration) *stopping {
	s := &stopping{New(4, func(Result) {}), time.Unix(2, 0)}
	play(t, s.Core, story)
	rule := StopRule{Begin: s.now, Force: s.now.Add(2 * time.Second), StopTimeout: timeout}
	s.StopBy(StopPlan{Rule: func(*Op, bool) StopRule { return rule }}, s.now)
	return s
}

// after lets time pass, answers force with an observation, and returns what begins.
func (s *stopping) after(t *testing.T, d time.Duration, seen Observation) []*Execution {
	t.Helper()
	s.now = s.now.Add(d)
	for {
		kill, force := s.Step(s.now)
		if len(kill) > 0 {
			t.Fatal("an operation is killed")
		}
		if len(force) == 0 {
			return s.Tick(s.now)
		}
		for _, op := range force {
			s.Forced(Result{Op: op, RC: NotRunning, Seen: seen}, s.now)
		}
	}
}

func (s *stopping) end(e *Execution, rc int) { s.Finished(e, Result{Op: *e.Op(), RC: rc}, s.now) }

func TestForceAloneReleasesOnlyWhatIsObserved(t *testing.T) {
	for seen, held := range map[Observation]bool{Unobserved: true, Present: true, DeviceFree: false, UnitEmpty: false} {
		s := newStopping(t, "start=0", time.Minute)
		stop := s.after(t, 0, seen)[0]
		s.now = s.now.Add(2 * time.Second)
		_, force := s.Step(s.now)
		s.Forced(Result{Op: force[0], RC: NotRunning, Seen: seen}, s.now)
		if got := len(s.Held()) > 0; got != held {
			t.Errorf("after force and observation %d: held is %t", seen, got)
		}
		if s.end(stop, OK); len(s.Held()) > 0 {
			t.Errorf("observation %d: held after a successful stop", seen)
		}
	}
}

// A stop that is killed can prove nothing, so its timeout brings force instead.
func TestForceReplacesTheTimeoutOfAStop(t *testing.T) {
	s := newStopping(t, "start=0", time.Second)
	stop := s.after(t, 0, Unobserved)[0]
	if op := stop.Op(); op.Timeout <= 2*time.Second || op.Told != time.Second {
		t.Fatalf("the stop is killed after %v and told %v", op.Timeout, op.Told)
	}
	if kill, force := s.Step(s.now.Add(time.Second)); len(kill) != 0 || len(force) != 1 {
		t.Errorf("at its timeout: %d killed, %d forced", len(kill), len(force))
	}
}

func TestFailedStopIsRepeatedWhileThereIsTime(t *testing.T) {
	for rc, held := range map[int]bool{OK: false, ErrGeneric: true} {
		s := newStopping(t, "start=0", time.Minute)
		for range 2 { // before and after force
			s.end(s.after(t, 0, Unobserved)[0], ErrGeneric)
		}
		if early := s.after(t, hurriedRetry/2, Unobserved); len(early) > 0 {
			t.Fatalf("%s begins without a pause", early[0].Op().Name)
		}
		again := s.after(t, hurriedRetry/2, Unobserved)
		if len(again) != 1 || again[0].Op().Name != "stop" {
			t.Fatalf("%d operations begin", len(again))
		}
		s.end(again[0], rc)
		s.after(t, 0, Unobserved)
		if p := s.Progress(); p.Busy || len(p.Outcomes) != 1 || (p.Outcomes[0].How == NotReleased) != held || (len(s.Held()) > 0) != held {
			t.Errorf("the last stop returns %d: %+v", rc, p)
		}
	}
}

func TestPrimaryIsDemotedFirstIfItsTimeoutsFit(t *testing.T) {
	for timeout, want := range map[time.Duration]string{time.Second: "demote", 2 * time.Second: "stop"} {
		s := &stopping{New(4, func(Result) {}), time.Unix(2, 0)}
		play(t, s.Core, "start=0 promote=0")
		rule := StopRule{Begin: s.now, Force: s.now.Add(3 * time.Second), StopTimeout: timeout, DemoteTimeout: timeout}
		s.StopBy(StopPlan{Rule: func(*Op, bool) StopRule { return rule }}, s.now)
		first := s.after(t, 0, Unobserved)[0]
		if first.Op().Name != want {
			t.Errorf("with timeouts of %v it begins with %s", timeout, first.Op().Name)
		}
		if s.end(first, OK); want == "demote" {
			s.end(s.after(t, 0, Unobserved)[0], OK)
		}
		if len(s.Held()) > 0 {
			t.Errorf("with timeouts of %v it is still held", timeout)
		}
	}
}

// A stop before the guest has arrived would succeed and prove nothing.
func TestTargetOfAMigrationWaitsForTheGuest(t *testing.T) {
	s := newStopping(t, "migrate_expect=0", time.Minute)
	for _, step := range []struct {
		op string
		rc int
	}{{"monitor", NotRunning}, {"monitor", NotRunning}, {"monitor", NotRunning}, {"monitor", OK}, {"stop", OK}} {
		due := s.after(t, time.Second, Unobserved)
		if len(due) != 1 || due[0].Op().Name != step.op || len(s.Held()) != 1 {
			t.Fatalf("at %v: %d executions and %d held, want a %s", s.now, len(due), len(s.Held()), step.op)
		}
		s.end(due[0], step.rc)
	}
	if len(s.Held()) > 0 {
		t.Error("it is still held")
	}
}

// The monitor that checks a failed stop is killed when force has proved the release.
func TestAKilledCheckDoesNotUndoARelease(t *testing.T) {
	s := newStopping(t, "start=1", time.Minute)
	s.end(s.after(t, 0, Unobserved)[0], ErrGeneric)
	check := s.Tick(s.now)[0]
	s.now = s.now.Add(2 * time.Second)
	_, force := s.Step(s.now)
	s.Forced(Result{Op: force[0], Seen: UnitEmpty}, s.now)
	s.Finished(check, Result{Op: *check.Op(), RC: ErrGeneric, Status: Failed}, s.now)
	if active := s.Active(); check.Op().Name != "monitor" || len(active) > 0 {
		t.Errorf("active after the killed %s: %v", check.Op().Name, active)
	}
}

// The script that stops app may be on the file system.
func TestForceUnmountsAfterALateStop(t *testing.T) {
	for _, stopEnds := range []bool{true, false} {
		s := &stopping{New(4, func(Result) {}), time.Unix(2, 0)}
		for _, r := range [][2]string{{"fs", "Filesystem"}, {"app", "app"}, {"db", "db"}} {
			s.Submit(Op{Resource: r[0], Class: "ocf", Provider: "heartbeat", Type: r[1], Name: "start"}, s.now)
			s.end(s.Tick(s.now)[0], OK)
		}
		rule := StopRule{Begin: s.now, Force: s.now.Add(2 * time.Second), StopTimeout: time.Minute}
		s.StopBy(StopPlan{Rule: func(*Op, bool) StopRule { return rule }, Requires: func(id string) []string {
			return map[string][]string{"app": {"fs"}, "db": {"app", "fs"}}[id]
		}}, s.now)
		s.after(t, 0, Unobserved) // the stop of db, which hangs
		late := s.after(t, 2*time.Second, Unobserved)
		if len(late) != 1 || late[0].Op().Resource != "app" || s.seq.item("fs").forced {
			t.Fatalf("at the time of force %d stops begin, and the file system is forced: %v", len(late), s.seq.item("fs").forced)
		}
		if stopEnds {
			s.end(late[0], OK)
			s.after(t, 0, DeviceFree)
		} else {
			s.after(t, maxLending, DeviceFree)
		}
		if s.seq.item("fs") != nil {
			t.Errorf("the stop ends: %v; the file system is not released", stopEnds)
		}
	}
}
