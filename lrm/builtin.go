package lrm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// builtin returns the built-in agent that answers the operation: always for
// ocf:quorate, for ocf:heartbeat:IPaddr, and for the addresses of haresources, whose
// lifetimes and release depend on it; else where no script is installed, or it is preferred.
func (l *LRM) builtin(op *lrmcore.Op) (agents.Agent, bool) {
	a, ok := l.cfg.Registry(op.Class, op.Provider, op.Type)
	if !ok {
		return nil, false
	}
	if op.Class == "ocf" && (op.Provider == "quorate" || op.Provider == "heartbeat" && op.Type == "IPaddr") {
		return a, true
	}
	if op.Class == "heartbeat" && (agents.IsAddress(op.Class, op.Provider, op.Type) || op.Type == "IPsrcaddr") { // its script would cost the node its routes
		return a, true
	}
	_, _, err := l.scripts.Find(op)
	return a, errors.Is(err, proc.ErrNotFound) || preferred(a, op)
}

// callsScript tells the start or stop of an address that runs a script of the administrator. Only
// in a process of its own is that script recorded, spared by force, or killed like any other agent.
func callsScript(op *lrmcore.Op) bool {
	return lrmcore.ChangesState(op) && agents.IsAddress(op.Class, op.Provider, op.Type) && op.Params["local_"+op.Name+"_script"] != ""
}

// selfExe is this program, also when its file was replaced meanwhile.
const selfExe = "/proc/self/exe"

// runBuiltin runs an agent of our own in this process.
func (l *LRM) runBuiltin(ctx context.Context, a agents.Agent, r lrmcore.Result) lrmcore.Result {
	op := &r.Op
	out := &proc.Tail{Limit: proc.OutputLimit}
	reason := ""
	errs := &proc.Lines{Each: func(line string) {
		line = op.Hide(line)
		if why, ok := proc.ExitReason(line); ok {
			reason = why
			return
		}
		l.cfg.Logger.Info(fmt.Sprintf("%s[%d]: %s", op.Type, os.Getpid(), line), "resource", op.Resource)
	}}
	env := l.agentEnv(op)
	env.Stdout, env.Stderr = l.scripts.Outputs(op, out, errs)
	type answer struct {
		rc  int
		err any
	}
	done := make(chan answer, 1)
	go func() {
		var ans answer
		defer func() {
			if p := recover(); p != nil {
				ans = answer{lrmcore.ErrGeneric, p}
			}
			done <- ans
		}()
		ans.rc = a.Run(ctx, op.Name, env)
	}()
	select {
	case ans := <-done:
		errs.End()
		if ctx.Err() != nil && ans.rc != lrmcore.OK {
			return proc.Interrupted(r, context.Cause(ctx), "", reason, out.Text())
		}
		r.RC, r.Status, r.ExitReason, r.Output = ans.rc, lrmcore.Done, reason, out.Text()
		if ans.err != nil {
			return lrmcore.Fail(r, lrmcore.ErrGeneric, fmt.Sprintf("built-in agent %s failed badly: %v", op.Type, ans.err))
		}
		if r.RC == lrmcore.ErrUnimplemented {
			r.Status = lrmcore.NotSupported
		}
		return r
	case <-ctx.Done():
	}
	// It was asked to give up; one that does not is left behind.
	select {
	case <-done:
	case <-time.After(proc.KillWait):
	}
	return proc.Interrupted(r, context.Cause(ctx), "", "", out.Text())
}

// agentEnv is what a built-in agent sees.
func (l *LRM) agentEnv(op *lrmcore.Op) agents.Env {
	level, _ := strconv.Atoi(lrmcore.LevelOf(op)) // checked before
	lifetime := l.cfg.Lifetime
	if op.WithoutLease {
		lifetime = func() (int, bool) { return l.cfg.LifetimeWithoutLease, true }
	}
	return agents.Env{
		Instance: op.Resource, Params: l.scripts.Params(op), CheckLevel: level,
		RunDir: l.cfg.RunDir, Stdout: io.Discard, Stderr: io.Discard, SetAttribute: l.cfg.SetAttribute,
		Lifetime: lifetime,
	}
}
