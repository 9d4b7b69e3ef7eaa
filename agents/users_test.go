package agents

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestHelperIsSparedWhileItsStopRuns(t *testing.T) {
	const helper = `sh -c 'echo $$; exec sleep 1000'`
	for _, script := range []string{"setsid -f " + helper, "(timeout 1000 " + helper + " &)"} {
		stop := exec.Command("sh", "-c", `echo $( { `+script+`; } | head -1); cat`)
		link := t.TempDir() + "/stop"
		stop.Env = append(os.Environ(), StopVariable, StopRecord+link)
		in, err := stop.StdinPipe()
		must(t, err)
		out, err := stop.StdoutPipe()
		must(t, err)
		must(t, stop.Start())
		must(t, exec.Command("sh", "-c", `ln -s $0@$(cut -d' ' -f22 /proc/$0/stat) "$1"`, fmt.Sprint(stop.Process.Pid), link).Run())
		var pid int
		_, err = fmt.Fscan(out, &pid)
		must(t, err)
		defer unix.Kill(pid, unix.SIGKILL)
		if !until(t.Context(), time.Minute, time.Millisecond, func() bool { return partOfStop(pid) }) {
			t.Errorf("%s is not spared during its stop", script)
		}
		in.Close()
		if must(t, stop.Wait()); partOfStop(pid) {
			t.Errorf("%s is spared after its stop", script)
		}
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
		if statusNumber(proc, "PPid") == os.Getpid() && statusNumber(proc, "FDSize") > smallTable {
			large++
			must(t, sleep(t.Context(), searchTime))
		}
		return true
	})
	if len(users) == 0 || large > 1 {
		t.Errorf("%d users; %d large processes were searched", len(users), large)
	}
}
