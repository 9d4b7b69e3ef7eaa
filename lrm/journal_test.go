package lrm

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestRestartedDaemonKnowsWhatIsLeft(t *testing.T) {
	r := newRig(t, nil)
	r.script("svc", `case $1 in
start) [ $OCF_RESOURCE_INSTANCE = slow ] && { (exec -a "mysql -p$OCF_RESKEY_passwd" sleep 300) & echo $$ > $HA_RSCTMP/slow.pid; wait; }; exit 0;;
esac; exit 0`)
	mk := func(resource, name string) lrmcore.Op {
		o := op("svc", name)
		o.Resource, o.Params = resource, map[string]string{"p": resource, "passwd": "hunter22"}
		return o
	}
	for _, n := range []string{"one", "two", "three"} {
		r.do(mk(n, "start"))
	}
	r.do(mk("two", "stop"))
	slow := mk("slow", "start")
	slow.Timeout = time.Hour
	r.Execute(slow)
	pidFile := filepath.Join(r.run, "slow.pid")
	var pid int
	eventually(t, "the slow start runs", func() bool {
		b, err := os.ReadFile(pidFile)
		if err != nil {
			return false
		}
		pid, err = strconv.Atoi(strings.TrimSpace(string(b)))
		return err == nil
	})
	// The daemon dies here: what it would have written at its end is not there.
	file := journal.File(r.run)
	var b []byte
	eventually(t, "the journal has its process", func() bool { // under another run directory nothing else finds it
		b, _ = os.ReadFile(file)
		return strings.Contains(string(b), `"group":`+strconv.Itoa(pid))
	})
	crashed := t.TempDir()
	torn := append(append([]byte{}, b...), `{"active":"torn","o`...)
	if err := os.WriteFile(journal.File(crashed), torn, 0o600); err != nil {
		t.Fatal(err)
	}
	var log logged
	next := New(Config{OCFRoot: r.root, RunDir: crashed, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if said := log.String(); !strings.Contains(said, "was in flight") || strings.Contains(said, "hunter22") {
		t.Errorf("the log says %s", said)
	}
	defer next.Close()
	want := []lrmcore.Leftover{
		{Op: slow, InFlight: true, Active: true},
		{Op: mk("one", "start"), Active: true},
		{Op: mk("three", "start"), Active: true},
	}
	want[1].Op.Unreachable, want[2].Op.Unreachable = true, true // they have left no process
	if got := next.Leftovers(); !reflect.DeepEqual(got, want) {
		t.Errorf("leftovers:\n%+v\nwant:\n%+v", got, want)
	}
	if got := next.Active(); !reflect.DeepEqual(got, []string{"one", "three", "slow"}) {
		t.Errorf("active: %v", got)
	}
	eventually(t, "the start in flight is killed", func() bool { return !alive(pid) })
	// A probe that finds nothing, and the stop after it, end the belief, for the next restart as well.
	probe := mk("slow", "monitor")
	r.script("svc", `[ $1 = stop ] || exit 7`)
	next.Execute(probe)
	<-next.Results()
	left, err := journal.Read(journal.File(crashed))
	if err != nil {
		t.Fatal(err)
	}
	if len(left) != 2 || left[0].Op.Resource != "one" || left[1].Op.Resource != "three" {
		t.Errorf("journal: %+v", left)
	}
}

func TestWithoutAJournalNothingStarts(t *testing.T) {
	r := newRig(t, func(c *Config) { c.RunDir = "/proc/nowhere" })
	r.script("svc", "touch "+r.run+"/there")
	if res := r.do(op("svc", "start")); res.RC != lrmcore.ErrInstalled || !strings.Contains(res.ExitReason, "/proc/nowhere") || r.made() || len(r.Active()) > 0 || r.Recording() == nil {
		t.Errorf("%+v", res)
	}
}

// On a full file system every start is either recorded or not tried, and the stops of all that was
// started are recorded too, also by a successor.
func TestJournalOnAFullFileSystem(t *testing.T) {
	run := t.TempDir()
	if err := unix.Mount("tmpfs", run, "tmpfs", 0, "size=256k"); err != nil {
		t.Skipf("SKIPPED: no file system can be mounted: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(run, unix.MNT_DETACH) })
	r := newRig(t, func(c *Config) { c.RunDir = run })
	r.script("svc", "exit 0")
	start := func(i int) lrmcore.Result {
		o := op("svc", "start")
		o.Resource = "r" + strconv.Itoa(i)
		return r.do(o)
	}
	start(0)
	filler := filepath.Join(run, "filler")
	if os.WriteFile(filler, make([]byte, 1<<20), 0o600) == nil {
		t.Fatal("the file system is not full")
	}
	started := 1
	for res := start(started); res.Succeeded(); res = start(started) {
		started++
	}
	if left, err := journal.Read(journal.File(run)); err != nil || len(left) != started || r.Recording() == nil && len(r.Active()) != started {
		t.Fatalf("%d were started, and the journal has %d: %v", started, len(left), err)
	}
	r.Close()
	next := New(Config{OCFRoot: r.root, RunDir: run})
	defer next.Close()
	stopWithin(next, time.Minute, stopRules{})
	if left, err := journal.Read(journal.File(run)); err != nil || len(left) > 0 {
		t.Errorf("after their stops the journal has %+v: %v", left, err)
	}
	if err := errors.Join(os.Remove(filler), next.Recording()); err != nil {
		t.Errorf("with room again: %v", err)
	}
}

func TestRemovedJournalIsWrittenAgain(t *testing.T) {
	r := newRig(t, nil)
	r.script("svc", "exit 0")
	r.do(op("svc", "start"))
	if err := errors.Join(os.RemoveAll(r.run), r.Recording()); err != nil {
		t.Fatal(err)
	}
	if left, err := journal.Read(journal.File(r.run)); err != nil || len(left) != 1 {
		t.Errorf("%+v, %v", left, err)
	}
}

func TestDamagedJournalIsWrittenAgain(t *testing.T) {
	r := newRig(t, nil)
	r.script("svc", "exit 0")
	r.do(op("svc", "start"))
	file := journal.File(r.run)
	for name, damage := range map[string]func() error{
		"emptied": func() error { return os.Truncate(file, 0) },
		"renamed": func() error { return os.Rename(file, file+".old") },
	} {
		if err := errors.Join(damage(), r.Recording()); err != nil {
			t.Fatal(err)
		}
		if left, err := journal.Read(file); err != nil || len(left) != 1 {
			t.Errorf("%s: %+v, %v", name, left, err)
		}
	}
}

// The guard remembers a removed journal, and would reset the node for a stop that it never sees.
func TestStopIsRecordedInARemovedJournal(t *testing.T) {
	r := newRig(t, nil)
	r.script("svc", "exit 0")
	r.do(op("svc", "start"))
	reader := journal.NewReader(journal.File(r.run))
	reader.Accept()
	if err := os.Remove(journal.File(r.run)); err != nil {
		t.Fatal(err)
	}
	r.do(op("svc", "stop"))
	if left, err := reader.Read(); err != nil || len(left) > 0 {
		t.Errorf("%+v, %v", left, err)
	}
}
