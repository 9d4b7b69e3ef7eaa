package agents

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// startAsStop starts a command in a cgroup like that of a stop.
func startAsStop(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	group, err := cgrouptest.New(t).Resources("test").Child("db").Create(cgroup.OperationName("stop", 1))
	must(t, err)
	dir, err := os.Open(string(group))
	must(t, err)
	defer dir.Close()
	cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(dir.Fd())}
	must(t, cmd.Start())
}

func TestDetachedHelperOfAStopIsSpared(t *testing.T) {
	stop := exec.Command("env", "-i", "setsid", "-f", "sh", "-c", "echo $$; exec sleep 1000")
	out, err := stop.StdoutPipe()
	must(t, err)
	startAsStop(t, stop)
	defer stop.Wait()
	var pid int
	_, err = fmt.Fscan(out, &pid)
	must(t, err)
	if !partOfStop(pid) || partOfStop(os.Getpid()) {
		t.Errorf("process %d is not the one that is spared", pid)
	}
}

func TestSlowSearchReturnsItsFirstUser(t *testing.T) {
	for _, files := range []int{0, 2 * smallTable, 2 * smallTable} {
		c := exec.Command("sleep", "1000")
		for range files {
			c.ExtraFiles = append(c.ExtraFiles, os.Stdin)
		}
		must(t, c.Start())
		defer c.Wait()
		defer c.Process.Kill()
	}
	large := 0
	users := findUsers(func(proc, _ string) bool {
		if pid, _ := strconv.Atoi(filepath.Base(proc)); procfs.StatusNumber(pid, "PPid") == os.Getpid() && procfs.StatusNumber(pid, "FDSize") > smallTable {
			large++
			must(t, sleep(t.Context(), searchTime))
		}
		return true
	})
	if len(users) == 0 || large > 1 {
		t.Errorf("%d users; %d large processes were searched", len(users), large)
	}
}
