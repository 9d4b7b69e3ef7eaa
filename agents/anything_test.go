package agents

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

func TestAnything(t *testing.T) {
	dir := t.TempDir()
	p := map[string]string{"binfile": "/bin/sh", "cmdline_options": `-c 'echo "in $PWD"; echo oops >&2; while :; do sleep 0.2; done'`,
		"workdir": dir, "logfile": filepath.Join(dir, "out"), "errlogfile": filepath.Join(dir, "err"), "pidfile": filepath.Join(dir, "pid")}
	life(t, "anything", p, step{"start", 0})
	wait(t, "the program has printed", func() bool { return read(dir+"/out") != "" && read(dir+"/err") != "" })
	life(t, "anything", p, step{"stop", 0})
	life(t, "anything", p, wholeLife...)
	for f, want := range map[string]string{"out": "in " + dir + "\nin " + dir + "\n", "err": "oops\noops\n"} {
		b, err := os.ReadFile(filepath.Join(dir, f))
		if err != nil || !strings.HasPrefix(want, string(b)) || len(b) == 0 {
			t.Errorf("%s holds %q (%v)", f, b, err)
		}
	}
	p["monitor_hook"] = "test -e " + dir + "/well"
	life(t, "anything", p, step{"start", 0}, step{"monitor", 1})
	must(t, os.WriteFile(dir+"/well", nil, 0o600))
	life(t, "anything", p, step{"monitor", 0}, step{"stop", 0})

	if rc, said := call(t, "anything", "start", map[string]string{"binfile": "/nowhere/prog"}); rc != 5 {
		t.Errorf("a missing program: %d %s", rc, said)
	}
	// On a busy machine it may live longer than the start looks at it: then a monitor finds it gone.
	brief := map[string]string{"binfile": "/bin/sh", "cmdline_options": "-c 'exit 3'", "pidfile": filepath.Join(dir, "brief")}
	if rc, said := call(t, "anything", "start", brief); rc == 0 {
		wait(t, "a program that has ended is not running", func() bool { rc, _ := call(t, "anything", "monitor", brief); return rc == 7 })
	} else if rc != 1 || !strings.Contains(said, "exit status 3") {
		t.Errorf("a program that ends at once: %d %s", rc, said)
	}
}

// One that does not want to end is killed after stop_timeout.
func TestAnythingStubborn(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "pid")
	p := map[string]string{"binfile": "/bin/sh", "cmdline_options": `-c 'trap "" TERM; echo deaf; while :; do sleep 0.05; done'`, "logfile": dir + "/out", "pidfile": file, "stop_timeout": "0"}
	life(t, "anything", p, step{"start", 0})
	wait(t, "it heeds no signal", func() bool { return read(dir+"/out") != "" })
	pid, err := pidOf(file)
	must(t, err)
	rc, said := call(t, "anything", "stop", p)
	if rc != 0 || !strings.Contains(said, "is killed") {
		t.Errorf("stop returned %d: %s", rc, said)
	}
	if unix.Kill(pid, 0) == nil && !procfs.Ended(pid) {
		t.Error("it runs still")
	}
}

func TestAnythingEndsTheServerOfADeadWrapper(t *testing.T) {
	dir := t.TempDir()
	p := map[string]string{"binfile": "/bin/sh", "cmdline_options": `-c 'sleep 100 & echo $!; wait'`, "logfile": dir + "/out", "pidfile": dir + "/pid"}
	life(t, "anything", p, step{"start", 0})
	wait(t, "the server runs", func() bool { return read(dir+"/out") != "" })
	server, err := pidOf(dir + "/out")
	must(t, err)
	wrapper, err := pidOf(dir + "/pid")
	must(t, err)
	must(t, unix.Kill(wrapper, unix.SIGKILL))
	wait(t, "the wrapper has ended", func() bool { return procfs.Ended(wrapper) })
	if life(t, "anything", p, step{"stop", 0}); server == 0 || !procfs.Ended(server) {
		t.Errorf("the server %d still runs", server)
	}
}

func TestAnythingFindsWhatTheScriptHasStarted(t *testing.T) {
	defer func(dir string) { scriptPidDir = dir }(scriptPidDir)
	scriptPidDir = t.TempDir()
	must(t, os.WriteFile(scriptPidDir+"/anything_db.pid", []byte(strconv.Itoa(os.Getpid())), 0o600))
	for instance, theirs := range map[string]bool{"db": true, "web": false} {
		c := &request{Env: &Env{Instance: instance}, agent: newAnything()}
		if file := anythingPidFile(c); strings.HasPrefix(file, scriptPidDir) != theirs {
			t.Errorf("the pid file of %s is %s", instance, file)
		}
	}
}

// A number in a pid file that meanwhile belongs to another process is no proof,
// nor is nonsense.
func TestPidOf(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	own := strconv.Itoa(os.Getpid())
	for text, want := range map[string]int{own + "\n": os.Getpid(), "": 0, "x": 0, "1": 0, "-5": 0, "99999999": 0, own + "\nand more": os.Getpid()} {
		must(t, os.WriteFile(file, []byte(text), 0o600))
		if pid, err := pidOf(file); pid != want || err != nil {
			t.Errorf("%q: process %d, %v", text, pid, err)
		}
	}
	must(t, os.WriteFile(file, []byte(own), 0o600))
	old := time.Now().Add(-24 * time.Hour)
	must(t, os.Chtimes(file, old, old))
	if pid, err := pidOf(file); pid != 0 || err != nil {
		t.Errorf("a file older than the process: %d, %v", pid, err)
	}
}

// Neither a pid file that cannot be removed nor a stop_timeout that is too long may get the node fenced.
func TestAnythingStopsOnAReadOnlyDisk(t *testing.T) {
	ownMounts(t)
	disk, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	must(t, unix.Mount("none", disk, "tmpfs", 0, ""))
	defer func() { must(t, unix.Unmount(disk, 0)) }()
	p := map[string]string{"binfile": "/bin/sh", "cmdline_options": `-c 'trap "" TERM; echo deaf; exec sleep 5000'`, "logfile": out, "pidfile": disk + "/pid", "stop_timeout": "3000"}
	life(t, "anything", p, step{"start", 0})
	wait(t, "it ignores SIGTERM", func() bool { return read(out) != "" })
	must(t, unix.Mount("", disk, "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
	p["CRM_meta_timeout"] = "200"
	life(t, "anything", p, step{"stop", 0}, step{"monitor", 7})
}
