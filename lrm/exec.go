package lrm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/complaint"
	"github.com/quorate/quorate/pkg/fencing"
)

// builtin returns the built-in agent that answers the operation: always for
// ocf:quorate, for ocf:heartbeat:IPaddr, and for the addresses of haresources, whose
// lifetimes and release depend on it; else where no script is installed, or it is preferred.
func (l *LRM) builtin(op *Op) (agents.Agent, bool) {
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
	_, _, err := l.script(op)
	return a, errors.Is(err, ErrNotFound) || preferred(a, op)
}

// execute carries an operation out and returns its result; call id, queue time
// and history are the caller's.
func (l *LRM) execute(ctx context.Context, t *task) Result {
	op := new(t.op) // what asks for the traits outlives this execution, and the task may go on as a stop
	r := Result{Op: *op, CallID: t.callID, LastRun: time.Now()}
	if err := checkNames(op); err != nil {
		return failed(r, ErrConfigured, err.Error())
	}
	if lv := levelOf(op); lv != "" {
		if _, err := strconv.Atoi(lv); err != nil {
			return failed(r, ErrConfigured, fmt.Sprintf("%s=%q of %s is not a number", checkLevel, lv, op.Resource))
		}
	}
	// The result says the class that is configured; what is executed may be
	// another.
	real := *op
	l.resolve(&real)
	l.resolveShipped(&real)
	if op.Name == Pretended {
		r.RC, r.Status, r.ExitReason = ErrGeneric, Done, "Simulated failure"
		return r
	}
	if l.answerOwnAddress(&r) {
		return r
	}
	if op.Name == Incoming {
		r, _ = l.gated(r)
		return r
	}
	if real.Class == "stonith" {
		if rc, answered := l.device(op); answered {
			r.RC, r.Status = rc, Done
			return r
		}
	}
	missing := revealSecrets(ctx, &real)
	if missing != nil && activates(op.Name) {
		return secretMissing(r, missing)
	}
	agent, isBuiltin := l.builtin(&real)
	var file string
	var args []string
	var absent error
	separate := isBuiltin && (agents.Separate(agent) || callsScript(&real))
	switch {
	case separate:
		// As a script is; what waits for programs can be killed only there.
		file, args = selfExe, []string{"ocf", orQuorate(real.Provider), real.Type, op.Name}
		real.Class, real.Provider = "ocf", orQuorate(real.Provider)
	case isBuiltin, real.Class == "systemd":
	default:
		if file, args, absent = l.script(&real); absent != nil && (!mustLaunch(op) || errors.Is(absent, ErrClass)) {
			return notRunnable(r, absent)
		}
	}
	if _, inherited := l.orphans[op.Resource]; inherited && probe(op) { // the time of that stop is not the probe's
		wait, cancel := context.WithTimeout(ctx, op.StopTimeout-op.Timeout/2)
		l.awaitOrphan(wait, op)
		cancel()
	}
	l.awaitUnordered(ctx, t, op)
	if op.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, op.Timeout, errTimeout)
		defer cancel()
	}
	if op.Name != "meta-data" && !l.awaitOrphan(ctx, op) {
		return interrupted(r, context.Cause(ctx), "", "the stop that an earlier daemon began has not ended", "")
	}
	if absent != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("the stop of %s waits for its agent: %v", op.Resource, absent))
		if file, args, absent = l.awaitScript(ctx, &real); absent != nil {
			return notRunnable(r, absent)
		}
	}
	if obstacle := l.awaitPulledIn(ctx, op); obstacle != "" {
		r.RC, r.Status, r.ExitReason = ErrGeneric, Done, obstacle
		return r
	}
	if l.answerOccupied(ctx, &r) {
		return r
	}
	// The right to start is asked for last, at the moment it is used.
	if r, ok := l.gated(r); !ok {
		return r
	}
	if op.Name == "stop" || op.Name == "demote" {
		l.known.hurry(op)
	}
	if op.Name == "start" {
		l.unmounted.Delete(op.Resource)
		l.forgetContainers(op)
	}
	if l.cfg.Before != nil && changesState(op) {
		l.cfg.Before(*op)
	}
	r.Op.Params = real.Params
	l.cancelQueuedStarts(ctx, op)
	obstacle := l.awaitStoppable(ctx, &r.Op)
	if op.Name == "stop" {
		l.beforeUnmount(op)
		l.awaitThaw(ctx, r.Op)
		defer l.stopListenersIfBusy(ctx, r.Op)()
	}
	defer l.keepStopping(ctx, r.Op)()
	before, afterStop := l.beforeStop(op), l.watchTitled(*op, pidFilePatience)
	endWatch := l.watchContainers(ctx, r.Op)
	switch {
	case obstacle != "":
		r.RC, r.Status, r.Seen, r.ExitReason = ErrGeneric, Done, Present, obstacle
	case isBuiltin && !separate:
		r = l.callWithSecrets(op, real.Params, func(params map[string]string) Result {
			r.Op.Params = params
			return l.runBuiltin(ctx, agent, r)
		})
	case real.Class == "systemd", l.isMaskedScript(op), l.lostItsUnit(ctx, op):
		r = l.runSystemd(ctx, r)
	default:
		r.Op.Class, r.Op.Provider, r.Op.Params = real.Class, real.Provider, real.Params
		r = l.callWithSecrets(op, real.Params, func(params map[string]string) Result {
			r.Op.Params = params
			if real.Class == "heartbeat" { // its parameters are its arguments
				if _, with, err := l.script(&r.Op); err == nil {
					args = with
				}
			}
			return l.runScript(ctx, t, r, file, args)
		})
		for i := 0; i < scriptRepeats && l.stopWasCancelled(ctx, &r); i++ {
			r = l.runScript(ctx, t, r, file, args)
		}
		r.Op.Class, r.Op.Provider, r.Op.Params = op.Class, op.Provider, op.Params
		if real.Class == "stonith" && op.Name == "start" && r.RC == OK && r.Status == Done {
			l.devices.Store(op.Resource, true)
		}
	}
	endWatch()
	l.judgeByParts(ctx, &r)
	r = concealSecrets(r, op, missing)
	if !isBuiltin {
		checkIPv6Monitor(&r)
		l.removeMissedAddress(&r)
	}
	switch {
	case op.Name == "stop":
		afterStop()
		if l.checkStop(ctx, &r, before); r.Succeeded() && real.Class != "ocf" {
			l.removeHolds("*", holdName(op.Resource, "*"))
		}
		r.AlsoStopped = l.alsoStopped(&r)
		if r.Succeeded() {
			l.forgetSecrets(op.Resource)
			l.forgetContainers(op)
		}
	case op.Name == "start" && !answered(&r):
		l.killStarted(op.Resource)
	case (op.Name == "start" || op.Name == "migrate_from" || probe(op)) && r.Status == Done && running(r.RC):
		l.noteReach(ctx, &r.Op)
		l.notePidFile(&r.Op)
		l.notePulledIn(ctx, &r.Op)
		l.noteParts(ctx, &r.Op, op.Name == "start" || op.Unit == "")
	case op.Name == "monitor" && r.Succeeded(): // a unit may become a wrapper after its start has returned
		l.noteParts(ctx, &r.Op, false)
		if op.Interval > 0 && running(r.RC) {
			l.notePulledIn(ctx, &r.Op)
			l.notePidFile(&r.Op)
		}
		if running(r.RC) && op.TargetRC() != NotRunning && needsMark(op) && l.unitOf(op) == "" {
			l.noteTitled(ctx, op) // it may have been restarted by hand
		}
	}
	r.ExecTime = time.Since(r.LastRun)
	if learn, wait := wantsTraits(op); learn && r.Status == Done {
		if !isBuiltin {
			agent = nil
		}
		// What a probe found active is remembered by that probe until it is started anew.
		if traits := l.traits(op, agent, file); wait && r.RC == OK || op.Name == "monitor" && (r.RC == OK || r.RC == RunningPromoted) {
			r.Traits = traits()
		}
	}
	if l.cfg.After != nil {
		l.cfg.After(r)
	}
	return r
}

// callsScript tells the start or stop of an address that runs a script of the administrator. Only
// in a process of its own is that script recorded, spared by force, or killed like any other agent.
func callsScript(op *Op) bool {
	return changesState(op) && agents.IsAddress(op.Class, op.Provider, op.Type) && op.Params["local_"+op.Name+"_script"] != ""
}

// gated returns a refusal, and false, if an operation would activate a resource and may not.
func (l *LRM) gated(r Result) (Result, bool) {
	if op := r.Op; activates(op.Name) && !op.WithoutLease && l.cfg.Gate != nil {
		if err := l.cfg.Gate(op); err != nil {
			r.Refused = true
			return failed(r, ErrGeneric, fmt.Sprintf("%s of %s refused: %v", op.Name, op.Resource, err)), false
		}
	}
	return r, true
}

// selfExe is this program, also when its file was replaced meanwhile.
const selfExe = "/proc/self/exe"

// orQuorate is the provider of a built-in agent that is known without one.
func orQuorate(provider string) string {
	if provider == "" {
		return "quorate"
	}
	return provider
}

// failed completes a result with an error.
func failed(r Result, rc int, reason string) Result {
	r.RC, r.Status, r.ExitReason = rc, Failed, reason
	return r
}

// notRunnable is the result where there is no script to run.
func notRunnable(r Result, err error) Result {
	// A failed probe counts as a second copy, and would have the service restarted where it runs.
	broken := errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.ENOEXEC) || errors.Is(err, syscall.ELOOP)
	switch {
	case errors.Is(err, ErrNotFound), errors.Is(err, fencing.ErrNoAgent), broken && probe(&r.Op):
		r.RC, r.Status, r.ExitReason = ErrInstalled, Done, err.Error()
		return r
	case errors.Is(err, ErrClass):
		r.RC, r.Status, r.ExitReason = ErrUnimplemented, NotSupported, err.Error()
		return r
	case errors.Is(err, syscall.ENOEXEC), errors.Is(err, syscall.ENAMETOOLONG), errors.Is(err, syscall.ELOOP):
		return failed(r, ErrInstalled, err.Error())
	case errors.Is(err, syscall.E2BIG):
		return failed(r, ErrConfigured, err.Error())
	case errors.Is(err, os.ErrPermission):
		return failed(r, ErrPerm, err.Error())
	}
	return failed(r, ErrGeneric, err.Error())
}

// runBuiltin runs an agent of our own in this process.
func (l *LRM) runBuiltin(ctx context.Context, a agents.Agent, r Result) Result {
	op := &r.Op
	out := &tail{limit: outputLimit}
	reason := ""
	errs := &lines{each: func(line string) {
		line = op.hide(line)
		if why, ok := exitReason(line); ok {
			reason = why
			return
		}
		l.cfg.Logger.Info(fmt.Sprintf("%s[%d]: %s", op.Type, os.Getpid(), line), "resource", op.Resource)
	}}
	env := l.agentEnv(op)
	env.Stdout, env.Stderr = l.outputs(op, out, errs)
	type answer struct {
		rc  int
		err any
	}
	done := make(chan answer, 1)
	go func() {
		var ans answer
		defer func() {
			if p := recover(); p != nil {
				ans = answer{ErrGeneric, p}
			}
			done <- ans
		}()
		ans.rc = a.Run(ctx, op.Name, env)
	}()
	select {
	case ans := <-done:
		errs.end()
		if ctx.Err() != nil && ans.rc != OK {
			return interrupted(r, context.Cause(ctx), "", reason, out.text())
		}
		r.RC, r.Status, r.ExitReason, r.Output = ans.rc, Done, reason, out.text()
		if ans.err != nil {
			return failed(r, ErrGeneric, fmt.Sprintf("built-in agent %s failed badly: %v", op.Type, ans.err))
		}
		if r.RC == ErrUnimplemented {
			r.Status = NotSupported
		}
		return r
	case <-ctx.Done():
	}
	// It was asked to give up; one that does not is left behind.
	select {
	case <-done:
	case <-time.After(killWait):
	}
	return interrupted(r, context.Cause(ctx), "", "", out.text())
}

// hide takes secrets out of what an agent says, and out of the command lines of what it
// runs: both go into logs and the status.
func (o *Op) hide(said string) string {
	return fencing.Hide(said, o.Params, o.Class == "stonith")
}

// agentEnv is what a built-in agent sees.
func (l *LRM) agentEnv(op *Op) agents.Env {
	level, _ := strconv.Atoi(levelOf(op)) // checked before
	lifetime := l.cfg.Lifetime
	if op.WithoutLease {
		lifetime = func() (int, bool) { return l.cfg.LifetimeWithoutLease, true }
	}
	return agents.Env{
		Instance: op.Resource, Params: l.params(op), CheckLevel: level,
		RunDir: l.cfg.RunDir, Stdout: io.Discard, Stderr: io.Discard, SetAttribute: l.cfg.SetAttribute,
		Lifetime: lifetime,
	}
}

// runScript runs a script as a process.
func (l *LRM) runScript(ctx context.Context, t *task, r Result, file string, args []string) Result {
	op := &r.Op
	limit := outputLimit
	if op.Name == "meta-data" {
		limit = metaDataLimit
	}
	out := &tail{limit: limit}
	reason := ""
	var said []string
	errs := &lines{each: func(line string) {
		line = op.hide(line)
		if why, ok := exitReason(line); ok {
			reason = why
			return
		}
		if said = append(said, line); len(said) > 10 {
			said = said[1:]
		}
	}}
	p := &process{file: file, args: args, env: l.hideOtherApaches(ctx, op, l.environ(op)), hide: op.hide, mustLaunch: mustLaunch(op)}
	p.tag = l.tagOf(op)
	p.marks = p.tag != "" && needsMark(op)
	p.env = append(p.env, serviceVariable+"="+p.tag)
	if p.outlives = op.Name == "stop"; p.outlives {
		p.env = append(p.env, agents.StopVariable)
	}
	p.stdout, p.stderr = l.outputs(op, out, errs)
	stdout := &tail{limit: limit}
	if op.Class == "heartbeat" {
		p.stdout = io.MultiWriter(p.stdout, stdout)
	}
	if op.Class == "stonith" {
		if c, err := fencing.NewCall(op.Type, "monitor", op.Params); err == nil { // script has found it
			p.stdin, p.env = c.Input, append(p.env, c.Env...)
		}
	}
	if changesState(op) {
		p.env = append(p.env, l.callMark(&t.op, t.callID))
		p.began = func(pgid int) {
			line := journalLine{Begin: t.callID, Group: pgid}
			if st, err := readStat(pgid); err == nil {
				line.Started = st.startTime
			}
			l.journal.write(line)
			if l.cfg.Began != nil {
				began := *op
				began.Params = t.op.Params // without secrets
				l.cfg.Began(began, pgid)
			}
		}
	} else if op.Name != "meta-data" { // which touches no resource, and may still be fetched after Close
		done := func() {}
		p.began = func(pgid int) { done = l.noteCheck(pgid) }
		defer func() { done() }()
	}
	if op.Name == "stop" {
		l.recordStop(p, op.Resource)
	} else if detaches(op) && op.Name == "start" && file != selfExe {
		l.startDetached(p, op.Resource)
	}
	l.scripts.Store(true)
	e, err := p.run(ctx)
	r.unlaunched = !p.launched
	if err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return notRunnable(r, fmt.Errorf("%s or its interpreter: %w", file, ErrNotFound))
		}
		return notRunnable(r, fmt.Errorf("%s: %w", file, err))
	}
	errs.end()
	for _, line := range said {
		l.cfg.Logger.Info(fmt.Sprintf("RA output: (%s:%s:stderr) %s", op.Resource, op.Name, line))
	}
	if e.cause != nil {
		tree := e.tree
		if e.immortal {
			tree += "; it does not end although killed"
		}
		if last := lastLine(op.hide(out.text())); last != "" && tree != "" {
			tree += fmt.Sprintf("; it printed last: %q", last)
		}
		return interrupted(r, e.cause, tree, reason, out.text())
	}
	if e.signal != 0 {
		r.Output = out.text()
		return failed(r, ErrGeneric, fmt.Sprintf("%s of %s was ended by signal %d (%s)", op.Name, op.Resource, int(e.signal), e.signal))
	}
	r.RC, r.Status, r.ExitReason, r.Output = mapCode(op, e.rc, statusAnswer(stdout.text(), out.text())), Done, reason, out.text()
	if reason == "" && r.RC != OK && (op.Name != "monitor" || r.RC != NotRunning && !running(r.RC)) {
		r.ExitReason = complaint.Line(op.hide(r.Output))
	}
	if r.RC == ErrUnimplemented {
		r.Status = NotSupported
	}
	return r
}

// interrupted is the result of an operation that was not let end.
func interrupted(r Result, cause error, tree, reason, output string) Result {
	op := &r.Op
	r.RC, r.Output = ErrGeneric, output
	if errors.Is(cause, errTimeout) {
		r.Status = TimedOut
		r.ExitReason = fmt.Sprintf("%s of %s did not end within %s and was killed", op.Name, op.Resource, op.Timeout)
	} else {
		r.Status = Failed
		r.ExitReason = fmt.Sprintf("%s of %s was killed: %v", op.Name, op.Resource, cause)
	}
	if reason != "" {
		r.ExitReason += "; it said: " + reason
	}
	if tree != "" {
		r.ExitReason += "; running were: " + tree
	}
	return r
}

// lastLine returns the end of the last line of an output, bounded.
func lastLine(output string) string {
	if i := strings.LastIndexByte(output, '\n'); i >= 0 {
		output = output[i+1:]
	}
	if len(output) > 160 {
		output = "…" + strings.ToValidUTF8(output[len(output)-160:], "")
	}
	return output
}

// mapCode translates the exit code of a script into one of OCF.
func mapCode(op *Op, rc int, output string) int {
	if op.Name != "monitor" {
		return rc
	}
	switch op.Class {
	case "lsb":
		switch rc {
		case 0:
			return OK
		case 1, 2, 3:
			return NotRunning
		default:
			return ErrGeneric
		}
	case "heartbeat":
		return v1Status(rc, output)
	}
	return rc
}
