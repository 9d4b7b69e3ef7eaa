package lrm

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// rig is a resource manager with its own folder of agents.
type rig struct {
	*LRM
	t    *testing.T
	root string
	run  string
}

func newRig(t *testing.T, change func(*Config)) *rig {
	t.Helper()
	r := &rig{t: t, root: t.TempDir(), run: t.TempDir()}
	cfg := Config{Self: "litsha21", OCFRoot: r.root, RunDir: r.run, LSBDir: filepath.Join(r.root, "init.d"), HeartbeatDir: filepath.Join(r.root, "rc.d"),
		SystemdDir: filepath.Join(r.root, "no-systemd")} // the host's must get no units
	if change != nil {
		change(&cfg)
	}
	r.LRM = New(cfg)
	t.Cleanup(func() {
		r.Close()
		r.killAll("")
		r.journal.Cgroups().Remove()
	})
	return r
}

// KillAll kills all processes of a resource, or of all for "".
func (r *rig) killAll(resource string) {
	r.t.Helper()
	group := r.scripts.CgroupOf(resource)
	eventually(r.t, "the processes have ended", func() bool { group.Kill(); return group.Empty() })
}

// script writes an agent ocf:test:NAME.
func (r *rig) script(name, body string) {
	r.t.Helper()
	r.write(filepath.Join(r.root, "resource.d", "test", name), body)
}

func (r *rig) write(file, body string) {
	r.t.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte("#!/bin/bash\n"+body), 0o755); err != nil {
		r.t.Fatal(err)
	}
}

// do executes one operation and returns its result.
func (r *rig) do(op lrmcore.Op) lrmcore.Result {
	r.t.Helper()
	r.Execute(op)
	return r.next()
}

func (r *rig) next() lrmcore.Result {
	r.t.Helper()
	select {
	case res := <-r.Results():
		return res
	case <-time.After(20 * time.Second):
		r.t.Fatal("no result within 20 s")
		panic("unreachable")
	}
}

// hangs executes an operation that never ends, and returns its result. A busy machine may need
// longer than the timeout until it is where it hangs: then it gets a longer one.
func (r *rig) hangs(op lrmcore.Op, there func() bool) lrmcore.Result {
	r.t.Helper()
	for {
		res := r.do(op)
		if there() {
			return res
		}
		if op.Timeout *= 3; op.Timeout > 19*time.Second {
			r.t.Fatalf("%s does not begin to hang: %+v", op.Key(), res)
		}
	}
}

// made tells whether an agent has made the file "there" in its folder.
func (r *rig) made() bool {
	_, err := os.Stat(filepath.Join(r.run, "there"))
	return err == nil
}

// pid returns what an agent has written to the file "pid" in its folder.
func (r *rig) pid() int {
	r.t.Helper()
	b, err := os.ReadFile(filepath.Join(r.run, "pid"))
	if err != nil {
		r.t.Fatal(err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(b)))
	if err != nil {
		r.t.Fatal(err)
	}
	return n
}

func op(typ, name string) lrmcore.Op {
	return lrmcore.Op{Resource: "r1", Class: "ocf", Provider: "test", Type: typ, Name: name, Timeout: 10 * time.Second}
}

func TestScriptGetsExactlyItsEnvironment(t *testing.T) {
	t.Setenv("DAEMON_SECRET", "x")
	r := newRig(t, func(c *Config) { c.ToolsDir = "/opt/tools"; c.ExtraEnv = []string{"EXTRA=1"} })
	file := filepath.Join(r.run, "env")
	r.script("env", "tr '\\0' '\\n' < /proc/$$/environ > "+file+"; pwd >> "+file)
	o := op("env", "monitor")
	o.Interval = 5 * time.Second
	o.Params = map[string]string{"ip": "10.0.0.1", "text": "a b\nc", "CRM_meta_clone-max": "3", "CRM_meta_op_target_rc": "0", "OCF_CHECK_LEVEL": "10"}
	if res := r.do(o); res.RC != 0 || res.Status != lrmcore.Done {
		t.Fatalf("%+v", res)
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Split(strings.TrimSpace(string(b)), "\n")
	want := []string{
		"EXTRA=1", "HA_LOGFACILITY=daemon", "HA_RSCTMP=" + r.run, "HA_SBIN_DIR=/opt/tools", "HA_debug=0", "HA_logfacility=daemon",
		"OCF_CHECK_LEVEL=10", "OCF_EXIT_REASON_PREFIX=ocf-exit-reason:", "OCF_OUTPUT_FORMAT=text", "OCF_RA_VERSION_MAJOR=1",
		"OCF_RA_VERSION_MINOR=1", "OCF_RESKEY_CRM_meta_clone_max=3", "OCF_RESKEY_CRM_meta_interval=5000",
		"OCF_RESKEY_CRM_meta_name=monitor", "OCF_RESKEY_CRM_meta_on_node=litsha21", "OCF_RESKEY_CRM_meta_timeout=10000",
		"OCF_RESKEY_crm_feature_set=3.16.2", "OCF_RESKEY_ip=10.0.0.1", "OCF_RESKEY_text=a b", "c",
		"OCF_RESOURCE_INSTANCE=r1", "OCF_RESOURCE_PROVIDER=test", "OCF_RESOURCE_TYPE=env", "OCF_ROOT=" + r.root,
		"PATH=/opt/tools:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "PCMK_logfacility=daemon", "PCMK_service=pacemaker-execd", "XDG_SESSION_CLASS=none", "/",
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("environment:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestScriptResults(t *testing.T) {
	r := newRig(t, nil)
	r.script("plain", `echo out; echo err >&2; echo "ocf-exit-reason:no disk" >&2; exit 5`)
	r.script("odd", `exit 255`)
	r.script("lacks", `exit 3`)
	r.script("nul", `printf 'a\0b\033[1m\377c\n'; exit 0`)
	r.script("suicide", `kill -SEGV $$; sleep 5`)
	r.script("suicidal", `rm -f "$0"; exit 0`)
	for _, c := range []struct {
		typ, name string
		rc        int
		status    lrmcore.Status
		reason    string
		output    string
	}{
		{"plain", "start", 5, lrmcore.Done, "no disk", "out\nerr\nocf-exit-reason:no disk"},
		{"odd", "start", 255, lrmcore.Done, "", ""},
		{"lacks", "reload", 3, lrmcore.NotSupported, "", ""},
		{"nul", "start", 0, lrmcore.Done, "", "ab[1mc"},
		{"suicide", "start", 1, lrmcore.Failed, "ended by signal 11", ""},
		{"suicidal", "start", 0, lrmcore.Done, "", ""},
		{"suicidal", "monitor", 1, lrmcore.Done, "agent is not installed", ""}, // it was started, so it may still run
	} {
		res := r.do(op(c.typ, c.name))
		if res.RC != c.rc || res.Status != c.status || !strings.Contains(res.ExitReason, c.reason) || c.reason == "" && res.ExitReason != "" {
			t.Errorf("%s %s: rc %d status %d reason %q, want %d %d %q", c.typ, c.name, res.RC, res.Status, res.ExitReason, c.rc, c.status, c.reason)
		}
		if sorted(res.Output) != sorted(c.output) {
			t.Errorf("%s %s: output %q, want %q", c.typ, c.name, res.Output, c.output)
		}
	}
}

// sorted orders lines: stdout and stderr are two pipes.
func sorted(s string) string {
	l := strings.Split(s, "\n")
	slices.Sort(l)
	return strings.Join(l, "\n")
}

func TestHangingScriptIsKilledWithAllItStarted(t *testing.T) {
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.script("hang", `[ $1 = meta-data ] && exit 3
trap "" TERM INT HUP
cd $HA_RSCTMP; rm -f pids hidden
echo $$ >> pids
sleep 300 & echo $! >> pids
setsid sleep 301 & echo $! >> pids
(setsid bash -c 'echo $$ >> pids; exec sleep 302' &)
(setsid bash -c 'echo $$ >> hidden; exec sleep 303' >/dev/null 2>&1 &)
asleep() { [ $(cat pids hidden | wc -l) = 5 ] && for p in $(cat pids hidden); do [ $p = $$ ] || grep -q '(sleep) S' /proc/$p/stat || return 1; done; }
until asleep 2>/dev/null; do sleep 0.02; done
echo "about to hang"
touch there
while :; do sleep 1; done`)
	o := op("hang", "start")
	o.Timeout = 700 * time.Millisecond
	res := r.hangs(o, r.made)
	if res.Status != lrmcore.TimedOut || res.RC != lrmcore.ErrGeneric {
		t.Errorf("status %d rc %d", res.Status, res.RC)
	}
	for _, w := range []string{"start of r1 did not end within " + res.Op.Timeout.String(), "running were: ", "sleep 300 [", " child of ", " in nanosleep()", `it printed last: "about to hang`} {
		if !strings.Contains(res.ExitReason, w) {
			t.Errorf("reason %q does not say %q", res.ExitReason, w)
		}
	}
	if !strings.Contains(res.Output, "about to hang") {
		t.Errorf("output %q", res.Output)
	}
	b, err := os.ReadFile(filepath.Join(r.run, "pids"))
	if err != nil {
		t.Fatal(err)
	}
	pids := strings.Fields(string(b))
	if len(pids) != 4 {
		t.Fatalf("pids %q", pids)
	}
	hidden, err := os.ReadFile(filepath.Join(r.run, "hidden"))
	if err != nil {
		t.Fatal(err)
	}
	pids = append(pids, strings.TrimSpace(string(hidden)))
	for _, p := range pids {
		pid, err := strconv.Atoi(p)
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, "process "+p+" of the script is gone", func() bool { return !alive(pid) })
	}
}

func alive(pid int) bool {
	st, err := procfs.ReadStat(pid)
	return err == nil && st.State != "Z" && !errors.Is(unix.Kill(pid, 0), unix.ESRCH)
}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	late := time.After(10 * time.Second)
	for !ok() {
		select {
		case <-tick.C:
		case <-late:
			t.Fatalf("not within 10 s: %s", what)
		}
	}
}

func TestDaemonLeftByAStartLivesOn(t *testing.T) {
	r := newRig(t, nil)
	r.script("daemon", `case $1 in
start) sleep 300 & echo $! > $HA_RSCTMP/pid; echo started;;
stop) kill $(cat $HA_RSCTMP/pid);;
esac`)
	began := time.Now()
	res := r.do(op("daemon", "start"))
	if res.RC != 0 || res.Output != "started" {
		t.Fatalf("%+v", res)
	}
	// The daemon holds the pipe open; that must not delay the result.
	if took := time.Since(began); took > 15*time.Second {
		t.Errorf("start took %s", took)
	}
	pid := r.pid()
	if !alive(pid) {
		t.Fatal("the daemon is gone")
	}
	if res := r.do(op("daemon", "stop")); res.RC != 0 {
		t.Fatalf("%+v", res)
	}
	eventually(t, "the daemon ends", func() bool { return !alive(pid) })
}

func TestTimeoutSparesWhatAnotherOperationHasStarted(t *testing.T) {
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.script("daemon", `[ $1 = start ] && { setsid sleep 300 >/dev/null 2>&1 & echo $! > $HA_RSCTMP/pid; }; exit 0`)
	r.script("hang", `[ $1 = meta-data ] && exit 3; touch $HA_RSCTMP/there; sleep 300`)
	if res := r.do(op("daemon", "start")); res.RC != 0 {
		t.Fatalf("%+v", res)
	}
	pid := r.pid()
	t.Cleanup(func() { _ = unix.Kill(pid, unix.SIGKILL) })
	for range 3 {
		o := op("hang", "monitor")
		o.Timeout = 300 * time.Millisecond
		if res := r.hangs(o, r.made); res.Status != lrmcore.TimedOut {
			t.Errorf("%+v", res)
		}
	}
	if !alive(pid) {
		t.Error("the timeout of an operation has killed what another one had started")
	}
}

func TestInterruptedScriptMayCleanUp(t *testing.T) {
	r := newRig(t, nil)
	r.script("locks", `[ $1 = meta-data ] && exit 3; trap 'echo unlocked; exit 0' TERM
setsid sleep 300 >/dev/null 2>&1 & echo $! >$HA_RSCTMP/pid; : >$HA_RSCTMP/there; wait`)
	o := op("locks", "start")
	o.Timeout = 300 * time.Millisecond
	eventually(t, "a trap in time, even on a busy machine", func() bool {
		res := r.hangs(o, r.made)
		if res.Status != lrmcore.TimedOut {
			t.Fatalf("%+v", res)
		}
		return strings.Contains(res.Output, "unlocked")
	})
	eventually(t, "the end of its child", func() bool { return !alive(r.pid()) })
}

func TestFloodOfOutputIsBounded(t *testing.T) {
	r := newRig(t, nil)
	r.script("flood", `echo "ocf-exit-reason:early" >&2; head -c 200000000 /dev/zero | tr '\0' x; echo; echo the end; exit 1`)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	res := r.do(op("flood", "start"))
	runtime.ReadMemStats(&after)
	if res.RC != 1 || res.ExitReason != "early" || !strings.HasSuffix(res.Output, "the end") || len(res.Output) > proc.OutputLimit+8 {
		t.Errorf("rc %d reason %q, %d bytes of output", res.RC, res.ExitReason, len(res.Output))
	}
	// Counted is everything ever allocated meanwhile, garbage included, which no
	// other load of the machine changes: keeping the output would cost 200 MB.
	if total := after.TotalAlloc - before.TotalAlloc; total > 20<<20 {
		t.Errorf("%d bytes were allocated for 200 MB of output", total)
	}
	// What stays: other tests' remains are collected late under load.
	stays := func() int64 {
		runtime.GC()
		runtime.ReadMemStats(&after)
		return int64(after.HeapAlloc) - int64(before.HeapAlloc)
	}
	eventually(t, "the heap is as small as before", func() bool { return stays() <= 4<<20 })
	runtime.KeepAlive(res)
}

func TestNamesThatLeadAstrayAreRefused(t *testing.T) {
	r := newRig(t, nil)
	r.write(filepath.Join(r.root, "evil"), "touch "+filepath.Join(r.run, "done"))
	for _, change := range []func(*lrmcore.Op){
		func(o *lrmcore.Op) { o.Type = "../../evil" },
		func(o *lrmcore.Op) { o.Provider = ".." },
		func(o *lrmcore.Op) { o.Type = "" },
		func(o *lrmcore.Op) { o.Type = "a\nb" },
		func(o *lrmcore.Op) { o.Resource = "a/../../b" },
	} {
		o := op("x", "start")
		change(&o)
		res := r.do(o)
		if res.RC != lrmcore.ErrConfigured || res.Status != lrmcore.Failed || !strings.Contains(res.ExitReason, proc.ErrName.Error()) {
			t.Errorf("%+v", res)
		}
	}
	if _, err := os.Stat(filepath.Join(r.run, "done")); err == nil {
		t.Error("the script was executed")
	}
	o := op("x", "start")
	o.Params = map[string]string{"a=b": "c"}
	if res := r.do(o); res.RC != lrmcore.ErrConfigured {
		t.Errorf("%+v", res)
	}
}

func TestWhatCannotBeExecutedIsSaid(t *testing.T) {
	r := newRig(t, nil)
	r.script("noexec", "exit 0")
	if err := os.Chmod(filepath.Join(r.root, "resource.d/test/noexec"), 0o644); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(r.root, "resource.d/test/nointerp")
	if err := os.WriteFile(file, []byte("#!/no/such/shell\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		class, typ string
		rc         int
		status     lrmcore.Status
		reason     string
	}{
		{"ocf", "missing", lrmcore.ErrInstalled, lrmcore.Done, "agent is not installed"},
		{"ocf", "nointerp", lrmcore.ErrInstalled, lrmcore.Done, "or its interpreter"},
		{"ocf", "noexec", lrmcore.ErrPerm, lrmcore.Failed, "may not be executed"},
		{"upstart", "nginx", lrmcore.ErrUnimplemented, lrmcore.NotSupported, "class of agents is not supported: upstart"},
		{"lsb", "missing", lrmcore.ErrInstalled, lrmcore.Done, "agent is not installed"},
	} {
		o := op(c.typ, "start")
		o.Class = c.class
		res := r.do(o)
		if res.RC != c.rc || res.Status != c.status || !strings.Contains(res.ExitReason, c.reason) {
			t.Errorf("%s:%s: rc %d status %d %q", c.class, c.typ, res.RC, res.Status, res.ExitReason)
		}
	}
}

func TestClassesLSBAndHeartbeat(t *testing.T) {
	seedrow.Shows(t, "000-013", "002-006", "004-028")
	r := newRig(t, nil)
	r.write(filepath.Join(r.root, "init.d/web"), `echo "lsb $*"; case $1 in status) exit $(cat $HA_RSCTMP/rc);; start) env | grep -c OCF_; exit 0;; esac`)
	r.write(filepath.Join(r.root, "rc.d/res"), `case $3 in status) printf "logd is not running" >&2; cat $HA_RSCTMP/said;; *) echo "$@";; esac`)
	put := func(name, text string) {
		if err := os.WriteFile(filepath.Join(r.run, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	lsb := lrmcore.Op{Resource: "web", Class: "lsb", Type: "web", Name: "monitor", Timeout: 5 * time.Second}
	for rc, want := range map[string]int{"0": lrmcore.OK, "1": lrmcore.NotRunning, "2": lrmcore.NotRunning, "3": lrmcore.NotRunning, "4": lrmcore.ErrGeneric, "150": lrmcore.ErrGeneric} {
		put("rc", rc)
		if res := r.do(lsb); res.RC != want {
			t.Errorf("lsb status %s is %d, want %d", rc, res.RC, want)
		}
	}
	lsb.Name = "start"
	if res := r.do(lsb); res.RC != 0 || res.Output != "lsb start\n0" {
		t.Errorf("%+v", res)
	}
	v1 := lrmcore.Op{Resource: "res", Class: "heartbeat", Type: "res", Name: "monitor", Timeout: 5 * time.Second, Params: map[string]string{"1": "a b", "2": "c"}}
	for said, want := range map[string]int{"running OK": lrmcore.OK, "it is OK": lrmcore.OK, "is stopped": lrmcore.NotRunning, "not running": lrmcore.NotRunning, "": lrmcore.NotRunning} {
		put("said", said)
		if res := r.do(v1); res.RC != want {
			t.Errorf("heartbeat status %q is %d, want %d", said, res.RC, want)
		}
	}
	v1.Name = "start"
	if res := r.do(v1); res.RC != 0 || res.Output != "a b c start" {
		t.Errorf("%+v", res)
	}
}

// TestInitScripts: the services of the articles run as lsb, each with a script as a
// distribution ships it: they are started, found running, found dead and stopped, twice
// each where that must be harmless.
func TestInitScripts(t *testing.T) {
	r := newRig(t, nil)
	for _, name := range []string{"slapd", "smb", "httpd", "mysql"} {
		pid := filepath.Join(r.run, name+".pid")
		r.write(filepath.Join(r.root, "init.d", name), `pid=`+pid+`
running() { [ -s $pid ] && grep -q '^State:.[^Z]' /proc/$(cat $pid)/status 2>/dev/null; }
case $1 in
start) running && exit 0; sleep 600 </dev/null >/dev/null 2>&1 & echo $! > $pid; echo "Starting `+name+`";;
stop) running || exit 0; kill $(cat $pid); while running; do sleep 0.02; done; rm -f $pid;;
status) running && exit 0; [ -s $pid ] && exit 1; exit 3;;
*) exit 2;;
esac`)
		do := func(action string, want int) {
			t.Helper()
			if res := r.do(lrmcore.Op{Resource: name, Class: "lsb", Type: name, Name: action, Timeout: 10 * time.Second}); res.RC != want {
				t.Errorf("%s %s: %+v, want %d", name, action, res, want)
			}
		}
		do("monitor", lrmcore.NotRunning)
		do("start", lrmcore.OK)
		do("start", lrmcore.OK)
		do("monitor", lrmcore.OK)
		do("stop", lrmcore.OK)
		do("stop", lrmcore.OK)
		do("monitor", lrmcore.NotRunning)
		do("start", lrmcore.OK)
		b, err := os.ReadFile(pid)
		if err != nil {
			t.Fatal(err)
		}
		n, err := strconv.Atoi(strings.TrimSpace(string(b)))
		if err != nil {
			t.Fatal(err)
		}
		if err := unix.Kill(n, unix.SIGKILL); err != nil {
			t.Fatal(err)
		}
		for end := time.Now().Add(5 * time.Second); time.Now().Before(end); {
			if r.do(lrmcore.Op{Resource: name, Class: "lsb", Type: name, Name: "monitor", Timeout: 10 * time.Second}).RC == lrmcore.NotRunning {
				break
			}
		}
		do("monitor", lrmcore.NotRunning)
		do("stop", lrmcore.OK)
	}
}

func TestAgentThatIsBeingWrittenIsWaitedFor(t *testing.T) {
	var writer *os.File
	r := newRig(t, func(c *Config) {
		c.Before = func(lrmcore.Op) { time.AfterFunc(2*proc.BusyPause, func() { _ = writer.Close() }) }
	})
	r.script("svc", "exit 0")
	writer, err := os.OpenFile(filepath.Join(r.root, "resource.d", "test", "svc"), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if res := r.do(op("svc", "start")); !res.Succeeded() {
		t.Errorf("%+v", res)
	}
}
