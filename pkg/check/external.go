package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/realtime"
)

// external executes a program: 0 is the code of a server that works.
func external(ctx context.Context, r *run) error {
	words := append(strings.Fields(r.Command), r.Args[:]...)
	name := words[0]
	if r.Shell {
		return r.execute(ctx, name, append([]string{"/bin/sh", "-c", r.Command, "check"}, r.Args[:]...))
	}
	// A Perl script for external-perl need not be executable.
	if fi, err := os.Stat(name); err == nil && fi.Mode()&0o111 == 0 {
		words = append([]string{"perl"}, words...)
	}
	return r.execute(ctx, name, words)
}

// execute runs a program in a process group of its own, so that a timeout kills its
// children too. The error leaves out the arguments: they may hold a password, and the
// whole cluster sees it.
func (r *run) execute(ctx context.Context, name string, words []string) error {
	c := exec.CommandContext(ctx, words[0], words[1:]...)
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.WaitDelay = time.Second
	out, err := realtime.CombinedOutput(c)
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	return fmt.Errorf("%s: %w: %s", name, err, r.quote(out))
}
