package crmmon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/pidfile"
)

// detached marks the process in the background, and names the directory that the paths
// of its options are relative to.
const detached = "QUORATE_MON_DETACHED"

// background starts this command again as a process of its own, or, being that
// process, attends to the cluster.
func (o *flags) background(ctx context.Context, env *cli.Env, b Backend, every time.Duration) error {
	if o.t.To == "-" && o.agent == "" {
		return compat.Usage("--daemonize requires at least one of --output-to and --external-agent")
	}
	if os.Getenv(detached) == "" {
		return o.detach(ctx, env)
	}
	// The external agent may call crm_mon in its turn.
	if err := errors.Join(os.Chdir(os.Getenv(detached)), os.Unsetenv(detached)); err != nil {
		return err
	}
	if o.pidFile != "" {
		kept, err := pidfile.Keep(o.pidFile)
		if err == nil {
			defer kept.Release()
			err = kept.Ready()
		}
		if err != nil {
			return err
		}
	}
	return o.attend(ctx, b, every)
}

// detach starts the process in the background; its file has its number on return, where
// the agent ClusterMon looks for it at once.
func (o *flags) detach(ctx context.Context, env *cli.Env) error {
	dir, _ := os.Getwd() // where there is none, only absolute paths can work
	if err := os.Setenv(detached, cmp.Or(dir, "/")); err != nil {
		return err
	}
	if o.pidFile != "" {
		if pid, _ := pidfile.Holder(o.pidFile); pid != 0 {
			return fmt.Errorf("%s: %w, as process %d", o.pidFile, pidfile.ErrHeld, pid)
		}
		return pidfile.Start(ctx, o.pidFile, env.Stderr, os.Args...)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	c := &exec.Cmd{Path: self, Args: os.Args, SysProcAttr: &syscall.SysProcAttr{Setsid: true}}
	if err := c.Start(); err != nil {
		return fmt.Errorf("cannot start in the background: %w", err)
	}
	return nil
}

// attend keeps the file up to date and the external agent informed until a signal: with
// each change of the CIB, and now and then for what changes without it.
func (o *flags) attend(ctx context.Context, b Backend, every time.Duration) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	pics, tick := make(chan picture), time.NewTicker(every)
	defer tick.Stop()
	go watch(ctx, b, every, pics)
	agent := &external{program: o.agent, recipient: o.recipient, fencing: o.watchFencing}
	p := picture{err: errors.New("the cluster daemon has not answered yet")}
	for written := false; ; written = true {
		select {
		case <-ctx.Done():
			return nil
		case p = <-pics:
		case <-tick.C:
		}
		if o.Now = time.Now(); p.root != nil && b.Extra != nil {
			ask, cancel := context.WithTimeout(ctx, 5*time.Second)
			o.Beyond = b.Extra(ask)
			cancel()
		}
		// A disk that has become full is no reason to tell the agent no more.
		if err := o.write(p); err != nil && !written {
			return exitcode.Errorf(exitcode.CantCreate, "%w", err)
		}
		if p.root != nil && o.agent != "" {
			agent.tell(ctx, p.root, o.Fencing)
		}
	}
}

// write puts the picture into the file, whole or not at all. Without a daemon it says
// that: the last picture would pass for the present one.
func (o *flags) write(p picture) error {
	var lost error
	switch {
	case o.t.To == "-":
		return nil
	case p.root != nil:
		o.show(p.root)
	case o.t.Structured():
		lost = &exitcode.Exit{Code: exitcode.Disconnect, Err: p.err}
	default:
		o.t.Printf("The state of the cluster at %s is unknown: %v\n", o.Now.Format(timeForm), p.err)
	}
	// /dev/null or a link must not be replaced, a file in somebody else's directory cannot.
	data := o.t.Take(lost)
	if st, err := os.Lstat(o.t.To); err != nil || st.Mode().IsRegular() {
		if err := atomicfile.Write(o.t.To, data); !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return os.WriteFile(o.t.To, data, 0o644)
}
