package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/script"
)

// call is one execution of an operation.
type call struct {
	exec *lrmcore.Execution
	// op is the operation as it is configured, which the result repeats. real is what
	// is executed: its class may be another, and it has the secrets.
	op   *lrmcore.Op
	real lrmcore.Op
	// agent is the built-in agent, or nil. file and args are the program, unless the agent runs in this process or is systemd.
	agent agents.Agent
	file  string
	args  []string
	// noScript is why a stop has yet to wait for its script, noSecret why a secret is missing.
	noScript, noSecret error
}

// execute carries an operation out and returns its result; call id, queue time
// and history are the caller's.
func (l *LRM) execute(ctx context.Context, t *lrmcore.Execution) lrmcore.Result {
	c := &call{exec: t, op: new(*t.Op())} // what asks for the traits outlives this execution, and a probe may go on as a stop
	op := c.op
	r := lrmcore.Result{Op: *op, CallID: t.CallID(), LastRun: time.Now()}
	if l.answerWithoutAgent(&r) || l.findAgent(ctx, c, &r) {
		return r
	}
	if l.scripts.HasOrphan(op.Resource) && lrmcore.IsProbe(op) { // the time of that stop is not the probe's
		wait, cancel := context.WithTimeout(ctx, op.StopTimeout-op.Timeout/2)
		l.scripts.AwaitOrphan(wait, op)
		cancel()
	}
	l.awaitUnordered(ctx, t, op)
	if op.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, op.Timeout, proc.ErrTimeout)
		defer cancel()
	}
	if l.awaitTurn(ctx, c, &r) {
		return r
	}
	// The right to start is asked for last, at the moment it is used.
	if r, ok := l.gated(r); !ok {
		return r
	}
	r = l.perform(ctx, c, r)
	r.ExecTime = time.Since(r.LastRun)
	l.noteTraits(c, &r)
	if l.cfg.After != nil {
		l.cfg.After(r)
	}
	return r
}

// answerWithoutAgent completes the result of an operation that needs no agent, and reports whether it is one.
func (l *LRM) answerWithoutAgent(r *lrmcore.Result) bool {
	op := &r.Op
	_, notNumber := strconv.Atoi(lrmcore.LevelOf(op))
	switch err := script.CheckNames(op); {
	case err != nil:
		*r = lrmcore.Fail(*r, lrmcore.ErrConfigured, err.Error())
	case lrmcore.LevelOf(op) != "" && notNumber != nil:
		*r = lrmcore.Fail(*r, lrmcore.ErrConfigured, fmt.Sprintf("%s=%q of %s is not a number", lrmcore.CheckLevel, lrmcore.LevelOf(op), op.Resource))
	case op.Name == lrmcore.Pretended:
		r.RC, r.Status, r.ExitReason = lrmcore.ErrGeneric, lrmcore.Done, cmp.Or(op.Params["CRM_meta_reason"], "Simulated failure")
	case l.answerOwnAddress(r):
	case op.Name == lrmcore.Incoming:
		*r, _ = l.gated(*r)
	case op.Class == "stonith":
		rc, answered := l.device(op)
		if answered {
			r.RC, r.Status = rc, lrmcore.Done
		}
		return answered
	default:
		return false
	}
	return true
}

// findAgent notes in a call what is to be executed. If nothing can be, it completes the result and returns true.
func (l *LRM) findAgent(ctx context.Context, c *call, r *lrmcore.Result) (answered bool) {
	c.real = *c.op
	real := &c.real
	l.scripts.Resolve(real)
	l.resolveShipped(real)
	if c.noSecret = revealSecrets(ctx, real); c.noSecret != nil && lrmcore.Activates(real.Name) {
		*r = secretMissing(*r, c.noSecret)
		return true
	}
	switch agent, isBuiltin := l.builtin(real); {
	case isBuiltin && (agents.Separate(agent) || callsScript(real)):
		// As a script is; what waits for programs can be killed only there.
		real.Class, real.Provider = "ocf", cmp.Or(real.Provider, "quorate")
		c.agent, c.file, c.args = agent, selfExe, []string{"ocf", real.Provider, real.Type, real.Name}
	case isBuiltin:
		c.agent = agent
	case real.Class != "systemd":
		c.file, c.args, c.noScript = l.scripts.Find(real)
		if c.noScript != nil && (!script.MustLaunch(c.op) || errors.Is(c.noScript, proc.ErrClass)) {
			*r = proc.NotRunnable(*r, c.noScript)
			return true
		}
	}
	return false
}

// awaitTurn waits for all that has to come before a call. If that is in vain, it completes the result and returns true.
func (l *LRM) awaitTurn(ctx context.Context, c *call, r *lrmcore.Result) (answered bool) {
	op := c.op
	if op.Name != "meta-data" && !l.scripts.AwaitOrphan(ctx, op) {
		*r = proc.Interrupted(*r, context.Cause(ctx), "", "the stop that an earlier daemon began has not ended", "")
		return true
	}
	if c.noScript != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("the stop of %s waits for its agent: %v", op.Resource, c.noScript))
		if c.file, c.args, c.noScript = l.scripts.Await(ctx, &c.real); c.noScript != nil {
			*r = proc.NotRunnable(*r, c.noScript)
			return true
		}
	}
	if obstacle := l.units.AwaitNeeded(ctx, op); obstacle != "" {
		r.RC, r.Status, r.ExitReason = lrmcore.ErrGeneric, lrmcore.Done, obstacle
		return true
	}
	return l.mounts.AnswerOccupied(ctx, r)
}

// perform prepares the node, calls the agent, and compares its answer with what can be observed.
func (l *LRM) perform(ctx context.Context, c *call, r lrmcore.Result) lrmcore.Result {
	op := c.op
	if op.Name == "stop" || op.Name == "demote" {
		l.known.hurry(op)
	}
	if op.Name == "start" {
		l.mounts.BeforeStart(op.Resource)
	}
	if l.cfg.Before != nil && lrmcore.ChangesState(op) {
		l.cfg.Before(*op)
	}
	r.Op.Params = c.real.Params
	if op.Name == "start" || op.Name == "stop" {
		if err := l.units.SetPermit(op, op.Name == "start"); err != nil {
			return lrmcore.Fail(r, lrmcore.ErrGeneric, "systemd cannot be allowed to start it: "+err.Error())
		}
	}
	var older []int
	if op.Name == "stop" {
		l.mounts.BeforeUnmount(op)
		l.mounts.AwaitThaw(ctx, r.Op)
		l.unwatchCgroup(op.Resource)
		l.units.Find(ctx, &r.Op)
		older = l.scripts.CgroupOf(op.Resource).Processes()
	}
	r = l.callAgent(ctx, c, r)
	l.units.Review(ctx, &r)
	r = concealSecrets(r, op, c.noSecret)
	if c.agent == nil {
		checkIPv6Monitor(&r)
		l.removeMissedAddress(&r)
	}
	if op.Name == "stop" {
		l.afterStop(ctx, c, &r, older)
	} else {
		l.noteService(ctx, &r)
	}
	return r
}

// callAgent runs the built-in agent, the job of systemd or the script.
func (l *LRM) callAgent(ctx context.Context, c *call, r lrmcore.Result) lrmcore.Result {
	op, real := c.op, &c.real
	switch {
	case c.agent != nil && c.file == "":
		return l.callWithSecrets(op, real.Params, func(params map[string]string) lrmcore.Result {
			r.Op.Params = params
			return l.runBuiltin(ctx, c.agent, r)
		})
	case real.Class == "systemd", l.units.LeftToSystemd(&r.Op):
		return l.units.Run(ctx, r)
	}
	r.Op.Class, r.Op.Provider, r.Op.Params = real.Class, real.Provider, real.Params
	r = l.callWithSecrets(op, real.Params, func(params map[string]string) lrmcore.Result {
		r.Op.Params = params
		if real.Class == "heartbeat" { // its parameters are its arguments
			if _, with, err := l.scripts.Find(&r.Op); err == nil {
				c.args = with
			}
		}
		return l.scripts.Run(ctx, c.exec, r, c.file, c.args)
	})
	r.Op.Class, r.Op.Provider, r.Op.Params = op.Class, op.Provider, op.Params
	if real.Class == "stonith" && op.Name == "start" && r.Succeeded() {
		l.devices.Store(op.Resource, true)
	}
	return r
}

// afterStop looks for the proof of a release, and then forgets the resource.
func (l *LRM) afterStop(ctx context.Context, c *call, r *lrmcore.Result, older []int) {
	op := c.op
	l.checkStop(ctx, r, older)
	r.AlsoStopped = l.alsoStopped(r)
	if r.Succeeded() {
		l.forgetSecrets(op.Resource)
	}
}

// noteService notes in the result of a start or monitor where the service runs.
func (l *LRM) noteService(ctx context.Context, r *lrmcore.Result) {
	switch op := &r.Op; {
	case op.Name == "start" && !lrmcore.Answered(r):
		l.scripts.Force(context.Background(), op) // its server may have no pid file yet, and would be reported as stopped
	case (op.Name == "start" || op.Name == "migrate_from" || lrmcore.IsProbe(op)) && r.Status == lrmcore.Done && lrmcore.Running(r.RC):
		l.noteReach(ctx, op)
	case op.Name == "monitor" && r.Status == lrmcore.Done && lrmcore.Running(r.RC):
		if l.scripts.IsService(op) { // it may have been restarted by hand
			op.Unreachable = l.scripts.OutOfReach(op)
		}
	}
}

// noteTraits adds to a result what its agent says of its parameters.
func (l *LRM) noteTraits(c *call, r *lrmcore.Result) {
	op := c.op
	learn, wait := wantsTraits(op)
	if !learn || r.Status != lrmcore.Done {
		return
	}
	// What a probe found active is remembered by that probe until it is started anew.
	if traits := l.traits(op, c.agent, c.file); wait && r.RC == lrmcore.OK || op.Name == "monitor" && (r.RC == lrmcore.OK || r.RC == lrmcore.RunningPromoted) {
		r.Traits = traits()
	}
}

// gated returns a refusal, and false, if an operation would activate a resource and may not.
func (l *LRM) gated(r lrmcore.Result) (lrmcore.Result, bool) {
	if op := r.Op; lrmcore.Activates(op.Name) && !op.WithoutLease && l.cfg.Gate != nil {
		if err := l.cfg.Gate(op); err != nil {
			r.Refused = true
			return lrmcore.Fail(r, lrmcore.ErrGeneric, fmt.Sprintf("%s of %s refused: %v", op.Name, op.Resource, err)), false
		}
	}
	return r, true
}
