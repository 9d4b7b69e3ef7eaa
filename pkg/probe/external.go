package probe

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/sys/realtime"
)

// external executes a program: 0 is the code of a server that works.
func external(ctx context.Context, r *run) error {
	words := append(strings.Fields(r.Command), r.Args[:]...)
	name := words[0]
	if r.Shell {
		// Among the shell's arguments, the command would be found by its own "pgrep -f".
		return r.execute(ctx, name, append([]string{"/bin/sh", "-c", `eval "unset _CMD; $_CMD"`, "sh"}, r.Args[:]...), "_CMD="+r.Command)
	}
	// A Perl script for external-perl need not be executable.
	if fi, err := os.Stat(name); err == nil && fi.Mode()&0o111 == 0 {
		words = append([]string{"perl"}, words...)
	}
	return r.execute(ctx, name, words)
}

// weightless is the exit code that asks for the weight 0.
const weightless = 2

// execute runs a program in a process group of its own, so that a timeout kills its
// children too. The error leaves out the arguments: they may hold a password, and the
// whole cluster sees it.
func (r *run) execute(ctx context.Context, name string, words []string, env ...string) error {
	c := exec.CommandContext(ctx, words[0], words[1:]...)
	c.Env = append(os.Environ(), env...)
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.WaitDelay = time.Second
	out, err := realtime.CombinedOutput(c)
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	// A shell that cannot start a program says so, and exits with 126 or 127. That is no weight.
	code := c.ProcessState.ExitCode()
	if notStarted := (code == 126 || code == 127) && len(out) > 0; r.Weighs && code >= weightless && !notStarted {
		r.weight, r.weighed = code-weightless, true
		return nil
	}
	return fmt.Errorf("%s: %w: %s", name, err, r.quote(out))
}
