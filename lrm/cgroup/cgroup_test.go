package cgroup

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

func TestGroupOfAPath(t *testing.T) {
	const hybrid = "30 24 0:26 / /sys/fs/cgroup ro shared:9 - tmpfs tmpfs ro\n31 30 0:27 / /sys/fs/cgroup/unified rw,nosuid shared:10 - cgroup2 cgroup2 rw\n"
	for _, c := range []struct {
		mounts, process string
		want            Group
	}{
		{hybrid, "5:cpu:/a\n0::/system.slice/q.service\n", "/sys/fs/cgroup/unified/system.slice/q.service"},
		{hybrid + "40 30 0:27 / /sys/fs/cgroup rw - cgroup2 none rw\n", "0::/\n", "/sys/fs/cgroup"},
		{"40 30 0:27 /box /cg rw - cgroup2 none rw\n", "0::/box/a\n", "/cg/a"},
		{"40 30 0:27 /box /cg rw - cgroup2 none rw\n", "0::/boxes/a\n", ""},
		{hybrid, "0::/../outside\n", ""},
		{hybrid, "10:cpu:/a\n", ""},
		{"31 30 0:27 / /x rw - cgroup cgroup rw\n", "0::/\n", ""},
	} {
		if got := findHierarchy(procfs.ParseMounts(c.mounts)).at(unifiedPath(c.process)); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestOperationOfAGroup(t *testing.T) {
	resource := Group("/cg").Resources("1f").Child("stop-1")
	for g, want := range map[Group]string{
		resource.Child(OperationName("reload-agent", 3)): "reload-agent", resource.Child("stop-7.2"): "stop",
		resource: "", resource.Child("left"): "", "/cg/system.slice/stop-backup.service": "", "": "",
	} {
		if got := g.Operation(); got != want {
			t.Errorf("%s: %q, want %q", g, got, want)
		}
	}
}

func TestProcessIsFoundMovedAndKilled(t *testing.T) {
	top, err := Own().Create("quorate-test")
	if err != nil {
		t.Skipf("SKIPPED: no cgroup can be made: %v", err)
	}
	defer top.Remove()
	first, err := top.Child("a").Create("b")
	if err != nil {
		t.Fatal(err)
	}
	dir, err := os.Open(string(first))
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	cmd := exec.CommandContext(t.Context(), "sleep", "1000")
	cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(dir.Fd())}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pid, second := cmd.Process.Pid, top.Child("c")
	if top.Remove(); top.Empty() || !slices.Equal(top.Processes(), []int{pid}) || Of(pid) != first {
		t.Errorf("process %d is in %s; %s has %v", pid, Of(pid), top, top.Processes())
	}
	if err := first.MoveTo(second); err != nil || Of(pid) != second || !first.Empty() {
		t.Errorf("after the move it is in %s: %v", Of(pid), err)
	}
	brief, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if top.AwaitEmpty(brief) == nil {
		t.Error("a group with a process counts as empty")
	}
	time.AfterFunc(20*time.Millisecond, top.Kill)
	long, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := top.AwaitEmpty(long); err != nil || cmd.Wait() == nil {
		t.Errorf("after the kill: %v", err)
	}
}
