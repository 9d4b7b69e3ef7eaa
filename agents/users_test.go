package agents

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

func TestHelperIsNoPartOfAStop(t *testing.T) {
	const sleeper, dead = `sh -c 'echo $$; read x <&3' 3<&0`, 99999999
	for _, c := range []struct {
		detached bool
		caller   int
		want     bool
	}{{false, os.Getpid(), true}, {true, os.Getpid(), false}, {true, dead, true}} {
		stop := exec.Command("sh", "-c", map[bool]string{true: "setsid -f "}[c.detached]+sleeper)
		stop.Env = append(os.Environ(), StopVariable, StopCaller+strconv.Itoa(c.caller))
		pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		must(t, err)
		ours, theirs := os.NewFile(uintptr(pair[0]), ""), os.NewFile(uintptr(pair[1]), "")
		stop.Stdin, stop.Stdout = theirs, theirs
		must(t, stop.Start())
		theirs.Close()
		if c.detached {
			must(t, stop.Wait())
		}
		var pid int
		_, err = fmt.Fscan(ours, &pid)
		must(t, err)
		if partOfStop(pid) != c.want {
			t.Errorf("%+v", c)
		}
		ours.Close()
		_ = stop.Wait() // it fails at the end of its input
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
