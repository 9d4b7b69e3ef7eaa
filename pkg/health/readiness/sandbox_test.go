package readiness

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func needSandbox(t testing.TB) {
	if err := (&sandbox{}).run(func() {}); err != nil {
		t.Skipf("SKIPPED: no sandbox can be made here: %v", err)
	}
}

func TestChecksWriteNothing(t *testing.T) {
	needSandbox(t)
	round, root, dir := scene{resources: primitive("x", "ocf:test:x", "logfile=DIR/log"), files: map[string]string{"kept": "text", "log": strings.Repeat("x", 2*scratchSize),
		"resource.d/test/x": agent("mkdir DIR/new && rm DIR/kept && echo line >>DIR/log", "exit 7")}}.build(t)
	if result, err := round.Run(t.Context(), root); err != nil || causes(result) != "" {
		t.Fatalf("got %v, %v", result, err)
	}
	if log, _ := os.Stat(dir + "/log"); exists(dir+"/new") || !exists(dir+"/kept") || log.Size() != 2*scratchSize {
		t.Error("the check has changed the host")
	}
}

func TestNoProcessOutlivesItsSandbox(t *testing.T) {
	needSandbox(t)
	helper := exec.Command("setsid", "sleep", "3600")
	var started error
	if err := (&sandbox{}).run(func() { started = helper.Start() }); err != nil || started != nil {
		t.Fatal(err, started)
	}
	if err := helper.Wait(); err == nil {
		t.Error("it was not killed")
	}
}

// The mounts of the test are private, so no unmount would reach a copy of them.
func TestSandboxKeepsNoDeviceInUse(t *testing.T) {
	needSandbox(t)
	const inside = "QUORATE_TEST_OWN_MOUNTS"
	if os.Getenv(inside) == "" {
		cmd := exec.Command(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
		cmd.Env, cmd.SysProcAttr = append(os.Environ(), inside+"=1"), &syscall.SysProcAttr{Unshareflags: unix.CLONE_NEWNS}
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		} else if strings.Contains(string(output), "SKIPPED") {
			t.Skipf("%s", output)
		}
		return
	}
	dir := t.TempDir()
	for _, s := range []*sandbox{{directories: []string{dir + "/shared"}}, {}} {
		const script = `cd "$1" && mkdir -p shared && truncate -s 4M disk && mkfs.ext4 -qF disk && mount -o loop disk shared`
		if output, err := exec.Command("sh", "-c", script, "sh", dir).CombinedOutput(); err != nil {
			t.Skipf("SKIPPED: no loop device can be mounted: %s", output)
		}
		h, err := readHost()
		if err != nil {
			t.Fatal(err)
		}
		// The kernel lists a file system here until its last mount in any namespace is gone.
		alive := "/sys/fs/ext4/" + filepath.Base(h.mounts[dir+"/shared"].source)
		entered, leave, left := make(chan bool), make(chan bool), make(chan error)
		go func() { left <- s.run(func() { entered <- true; <-leave }) }()
		select {
		case <-entered:
		case err := <-left:
			t.Fatal(err)
		}
		if !exists(alive) {
			t.Errorf("%s is missing", alive)
		}
		if err := unix.Unmount(dir+"/shared", 0); err != nil || exists(alive) {
			t.Errorf("%+v keeps the file system: %v", s, err)
		}
		close(leave)
		<-left
	}
}

func TestLeftOut(t *testing.T) {
	mounts := map[string]mount{"/": {"ext4", "/dev/a", ""}, "/srv": {"xfs", "/dev/b", ""}, "/srv/db": {"xfs", "/dev/c", ""}, "/srv/db/tmp": {"tmpfs", "tmpfs", ""},
		"/bound": {"xfs", "/dev/c", ""}, "/home": {"nfs", "n:/x", ""}, "/srv/bind": {"ext4", "/dev/a", ""}, "/proc": {"proc", "proc", ""}, "/old": {"xfs", "/dev/d", ""}}
	s := sandbox{directories: []string{"/srv/db", "/srv/bind"}}
	if got := s.leftOut(mounts); !slices.Equal(got, []string{"/bound", "/home", "/old", "/srv", "/srv/bind", "/srv/db", "/srv/db/tmp"}) {
		t.Errorf("got %v", got)
	}
}

func BenchmarkSandbox(b *testing.B) {
	needSandbox(b)
	before := cpuTime()
	for b.Loop() {
		if err := (&sandbox{}).run(func() {}); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(cpuTime()-before)/float64(b.N), "cpu-ns/op")
}
