package guard

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// damages are ways in which a journal that exists no longer tells what is active.
var damages = map[string]func(file string) error{
	"emptied":     func(file string) error { return os.Truncate(file, 0) },
	"overwritten": func(file string) error { return os.WriteFile(file, []byte("\x00\x00\x00"), 0o600) },
	"bad line": func(file string) error {
		return os.WriteFile(file, []byte(strings.Replace(text(file), `{"active"`, `?"active"`, 1)), 0o600)
	},
	"unreadable": func(file string) error { return errors.Join(os.Remove(file), os.Symlink(file, file)) },
}

func damage(t *testing.T, run string, how func(file string) error) {
	t.Helper()
	if err := how(journal.File(filepath.Join(run, ResourceDir))); err != nil {
		t.Fatal(err)
	}
}

// outcome ends the lease, and returns the reset and the log when the guard has decided.
func outcome(t *testing.T, g *Guard, reset string, log *os.File) (string, string) {
	t.Helper()
	g.SetLease(ccm.Boottime())
	g.Stop() // as if the daemon had died
	<-g.ended
	return text(reset), text(log.Name())
}

func TestGuardStopsWhatItReadLast(t *testing.T) {
	check := func(t *testing.T, how func(string) error) {
		run, reset, log := t.TempDir(), filepath.Join(t.TempDir(), "reset"), logFile(t)
		t.Setenv(ResetFile, reset)
		g := startTest(t, Options{RunDir: run, ErrOut: log, Bound: wideBound})
		g.SetLease(ccm.Boottime() + int64(time.Hour))
		writeJournal(t, run, dummyOp("web"))
		for range 2 { // the first of these looks has ended when the second begins
			since := ccm.Boottime()
			waitFor(t, "a look", func() bool { return g.State.p.seen.Load() > since })
		}
		damage(t, run, how)
		if reset, said := outcome(t, g, reset, log); reset != "" || !strings.Contains(said, "web: stopped") {
			t.Errorf("reset: %q\n%s", reset, said)
		}
	}
	for name, how := range damages {
		t.Run(name, func(t *testing.T) { check(t, how) })
	}
	t.Run("removed", func(t *testing.T) { check(t, os.Remove) })
}

// A guard that begins under a lease, as one that replaces another does, has read nothing yet.
func TestGuardThatKnowsNothingResets(t *testing.T) {
	for name, how := range damages {
		t.Run(name, func(t *testing.T) {
			run, reset, log := t.TempDir(), filepath.Join(t.TempDir(), "reset"), logFile(t)
			t.Setenv(ResetFile, reset)
			writeJournal(t, run, dummyOp("web"))
			damage(t, run, how)
			g := startTest(t, Options{RunDir: run, ErrOut: log, Stop: ccm.Boottime() + int64(time.Hour)})
			if reset, said := outcome(t, g, reset, log); !strings.Contains(reset, unknown.Op.Resource) {
				t.Errorf("reset: %q\n%s", reset, said)
			}
		})
	}
}

func TestDamagedJournalCausesNoNeedlessReset(t *testing.T) {
	frozen := &exclusion.Plan{Bound: testBound, Resources: map[string]exclusion.Rule{"web": {}},
		Terms: exclusion.Terms{Holds: map[string]time.Duration{"web": exclusion.Kept}}}
	for name, c := range map[string]struct {
		lease int64
		plan  *exclusion.Plan
	}{"damaged before the first lease": {}, "everything is kept": {ccm.Boottime() + int64(time.Hour), frozen}} {
		run, reset, log := t.TempDir(), filepath.Join(t.TempDir(), "reset"), logFile(t)
		t.Setenv(ResetFile, reset)
		writeJournal(t, run)
		damage(t, run, damages["overwritten"])
		g := startTest(t, Options{RunDir: run, ErrOut: log, Stop: c.lease})
		if err := g.Instruct(Instructions{Plan: c.plan}); err != nil {
			t.Fatal(err)
		}
		if reset, said := outcome(t, g, reset, log); reset != "" {
			t.Errorf("%s: reset: %q\n%s", name, reset, said)
		}
	}
}

// Only the page of an earlier daemon, which no boot outlasts, makes a damaged journal a reason to reset.
func TestDaemonStartsWithADamagedJournal(t *testing.T) {
	for name, c := range map[string]struct {
		earlier func(*State)
		reset   bool
	}{
		"after a boot":                {},
		"after one without a lease":   {earlier: func(*State) {}},
		"after a goodbye":             {earlier: func(s *State) { s.p.stop.Store(1); s.Goodbye() }},
		"after a guard that was done": {earlier: func(s *State) { s.p.stop.Store(1); (&process{state: s}).done() }},
		"after a crash of both":       {earlier: func(s *State) { s.p.stop.Store(ccm.Boottime() + int64(testLease)) }, reset: true},
	} {
		t.Run(name, func(t *testing.T) {
			run, reset := memoryDir(t), filepath.Join(t.TempDir(), "reset")
			t.Setenv(ResetFile, reset)
			writeJournal(t, run, dummyOp("web"))
			damage(t, run, damages["overwritten"])
			if c.earlier != nil {
				earlierDaemon(t, run, c.earlier)
			}
			succeed(t, run, testBound)
			if got := text(reset); (got != "") != c.reset {
				t.Errorf("reset: %q", got)
			}
		})
	}
}

// memoryDir returns a run directory in which the page outlives daemon and guard.
func memoryDir(t *testing.T) string {
	t.Helper()
	var fs unix.Statfs_t
	if unix.Statfs("/dev/shm", &fs) != nil || fs.Type != unix.TMPFS_MAGIC {
		t.Skip("SKIPPED: /dev/shm is no tmpfs")
	}
	dir, err := os.MkdirTemp("/dev/shm", "guard-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// earlierDaemon leaves a page in the run directory.
func earlierDaemon(t *testing.T, run string, set func(*State)) {
	t.Helper()
	st, f, err := newState(run)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	defer st.close()
	st.p.bound.Store(int64(testBound))
	st.p.pid.Store(1 << 30)
	set(st)
}

// succeed does what a daemon does before it starts its own guard.
func succeed(t *testing.T, run string, bound time.Duration) {
	t.Helper()
	o := Options{RunDir: run, Bound: bound, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}
	prev, err := Succeed(o, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer prev.Close()
	prev.Finish(o)
}

// What kills daemon and guard together, such as a kill of their cgroup, kills their stops too.
func TestStopThatDiedWithTheGuardIsNoProof(t *testing.T) {
	run, reset := memoryDir(t), filepath.Join(t.TempDir(), "reset")
	t.Setenv(ResetFile, reset)
	guest := dummyOp("guest")
	guest.Unreachable = true
	writeJournal(t, run, guest)
	damage(t, run, func(file string) error {
		return os.WriteFile(file, []byte(text(file)+`{"begin":1,"group":1073741824,"op":{"Resource":"guest","Name":"stop"}}`+"\n"), 0o600)
	})
	earlierDaemon(t, run, func(s *State) {
		s.p.stop.Store(ccm.Boottime() + int64(time.Second))
		s.Abandon() // or the new daemon would keep it and join
	})
	succeed(t, run, testBound)
	if got := text(reset); !strings.Contains(got, "guest cannot be stopped") {
		t.Errorf("reset: %q", got)
	}
}
