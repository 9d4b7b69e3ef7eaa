package lrm

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/lrm/counters"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/mount"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/script"
	"github.com/quorate/quorate/lrm/unit"
)

// LRM executes the operations of this node. Its methods may be called from any
// goroutine; one goroutine, run, owns the state.
type LRM struct {
	cfg       Config
	journal   *journal.Journal
	leftovers []lrmcore.Leftover
	scripts   *script.Driver
	mounts    *mount.Driver
	units     *unit.Driver
	results   chan lrmcore.Result
	ended     chan *finish
	quit      chan struct{}
	gone      chan struct{}
	closeOnce sync.Once
	// watches holds what ends the [LRM.watchCgroup] of each resource.
	watches sync.Map
	// deadlineRuns tells that some resource has yet to be released by a deadline.
	deadlineRuns atomic.Bool
	known        traitsCache
	// devices are the fencing devices that are active here, by resource.
	devices sync.Map

	mu   sync.Mutex
	mail []func()
	wake chan struct{}

	// What follows is owned by run.
	core   *lrmcore.Core
	outbox []lrmcore.Result
	flight map[int]*flight
	load   throttle
	open   context.Context // ends with run
	// watching tells that [unit.Driver.Watch] runs.
	watching bool
}

// flight is an execution under way.
type flight struct {
	exec   *lrmcore.Execution
	cancel context.CancelCauseFunc
}

// finish is an execution that ended.
type finish struct {
	exec   *lrmcore.Execution
	result lrmcore.Result
}

// New starts a local resource manager. What an earlier daemon of this boot left
// active is believed active until it is stopped; scripts it left in flight are
// killed, except stops. While the journal cannot be written, nothing is started.
func New(cfg Config) *LRM {
	l := &LRM{
		cfg: cfg.withDefaults(), results: make(chan lrmcore.Result), ended: make(chan *finish),
		quit: make(chan struct{}), gone: make(chan struct{}), wake: make(chan struct{}, 1),
		flight: map[int]*flight{}, known: newTraitsCache(),
	}
	l.load = throttle{limit: l.cfg.MaxParallel, threshold: l.cfg.LoadThreshold, cpus: runtime.NumCPU(), read: loadAverage}
	l.core = lrmcore.New(l.cfg.MaxParallel, func(r lrmcore.Result) { l.outbox = append(l.outbox, r) })
	j, old, err := journal.Open(journal.File(l.cfg.RunDir), script.OwnCgroups(l.cfg.RunDir))
	if err != nil {
		l.cfg.Logger.Error(fmt.Sprintf("%v: more may be active here than it lists", err))
	}
	if err := j.Behind(); err != nil {
		l.cfg.Logger.Error(fmt.Sprintf("%v: nothing is started on this node until it can be written", err))
	}
	l.attach(j)
	l.core.NoteTo(func(c lrmcore.Change) { j.Write(journal.Line{Change: c}) })
	l.core.RecordWith(j.Ready)
	l.takeOver(old)
	l.units.PermitInherited(l.leftovers)
	go l.run()
	return l
}

// attach gives an executor its journal and its drivers.
func (l *LRM) attach(j *journal.Journal) {
	c := &l.cfg
	l.journal = j
	l.scripts = &script.Driver{
		Self: c.Self, OCFRoot: c.OCFRoot, LSBDir: c.LSBDir, HeartbeatDir: c.HeartbeatDir, RunDir: c.RunDir, ToolsDir: c.ToolsDir,
		ExtraEnv: c.ExtraEnv, FeatureSet: c.FeatureSet, LogFacility: c.LogFacility, Logger: c.Logger, Began: c.Began,
		StopsKilled: c.StopsKilled, Journal: j,
	}
	l.mounts = &mount.Driver{Logger: c.Logger, Journal: j, Env: l.agentEnv, ForceEnv: l.forceEnv, Releaser: l.releaser}
	l.units = &unit.Driver{
		SystemBus: c.SystemBus, UnitDir: c.UnitDir, SystemdDir: c.SystemdDir, LSBDir: c.LSBDir, Logger: c.Logger, Journal: j,
		Scripts: l.scripts, Mounts: l.mounts, Closed: l.gone, DeadlineRuns: &l.deadlineRuns,
	}
}

// Leftovers returns what an earlier daemon of this boot left active or in flight.
func (l *LRM) Leftovers() []lrmcore.Leftover { return l.leftovers }

// Recording says why the guard may not know all that is active here, or returns nil.
func (l *LRM) Recording() error {
	return l.journal.Ready()
}

// Execute queues an operation. Its result comes from [LRM.Results]. The map of
// parameters must not be changed afterwards.
func (l *LRM) Execute(op lrmcore.Op) {
	l.post(func() { l.core.Submit(op, time.Now()) })
}

// Cancel withdraws a recurring operation, or (interval 0) those of that name that
// still wait for their turn. The answer is a result with status [Cancelled] for
// each, or one with CallID 0 when there was nothing to cancel. A run under way ends
// by itself; that of a recurring operation is not reported then.
func (l *LRM) Cancel(resource, name string, interval time.Duration) {
	l.post(func() { l.core.Cancel(resource, name, interval) })
}

// Results returns the channel of results: every operation's, and of recurring
// ones the first and each that differs from the one before. It is closed by Close.
func (l *LRM) Results() <-chan lrmcore.Result { return l.results }

// Forget drops the history and the recurring operations of a resource. That it
// may be active is not forgotten: only a stop tells.
func (l *LRM) Forget(resource string) {
	l.post(func() { l.core.Forget(resource) })
}

// DropHistory is [LRM.Forget] without the administrator's word that the next probe can be believed.
func (l *LRM) DropHistory(resource string) {
	l.post(func() { l.core.DropHistory(resource) })
}

// Active returns the resources believed active here, in the order of their
// starts; also those whose start or stop failed.
func (l *LRM) Active() (out []string) {
	l.ask(func() { out = l.core.Active() })
	return out
}

// Held is [lrmcore.Core.Held].
func (l *LRM) Held() (out []lrmcore.Leftover) {
	l.ask(func() { out = l.core.Held() })
	return out
}

// InFlight returns the operations that wait or are being executed and have no
// result yet; repeats of recurring ones are not among them.
func (l *LRM) InFlight() (out []lrmcore.Op) {
	l.ask(func() { out = l.core.InFlight() })
	return out
}

// Close ends the executor: scripts under way are killed, except stops, resources stay as
// they are, and the channel of results is closed. The journal stays.
func (l *LRM) Close() {
	l.closeOnce.Do(func() { close(l.quit) })
	<-l.gone
}

// post hands a function to the goroutine that owns the state. It never blocks.
func (l *LRM) post(f func()) {
	l.mu.Lock()
	l.mail = append(l.mail, f)
	l.mu.Unlock()
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// ask runs a function on the state and waits for it; after Close it does not run.
func (l *LRM) ask(f func()) bool {
	done := make(chan struct{})
	l.post(func() { f(); close(done) })
	select {
	case <-done:
		return true
	case <-l.gone:
		return false
	}
}

// run owns the state.
func (l *LRM) run() {
	defer close(l.gone)
	defer close(l.results)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	var end context.CancelFunc
	l.open, end = context.WithCancel(context.Background())
	defer end()
	for {
		l.step()
		l.core.SetLimit(l.load.allowed(time.Now()))
		for _, e := range l.core.Tick(time.Now()) {
			l.launch(e)
		}
		if due, ok := l.core.Due(); ok {
			timer.Reset(time.Until(due))
		} else {
			timer.Stop()
		}
		var out chan<- lrmcore.Result
		var first lrmcore.Result
		if len(l.outbox) > 0 {
			out, first = l.results, l.outbox[0]
		}
		select {
		case <-l.wake:
			l.mu.Lock()
			mail := l.mail
			l.mail = nil
			l.mu.Unlock()
			for _, f := range mail {
				f()
			}
		case f := <-l.ended:
			l.finished(f)
		case out <- first:
			l.outbox[0] = lrmcore.Result{}
			l.outbox = l.outbox[1:]
		case <-timer.C:
		case <-l.quit:
			l.shutdown()
			return
		}
	}
}

// launch begins an execution.
func (l *LRM) launch(e *lrmcore.Execution) {
	ctx, cancel := context.WithCancelCause(context.Background())
	l.flight[e.CallID()] = &flight{exec: e, cancel: cancel}
	waited := time.Since(e.Queued())
	if op := e.Op(); op.Interval > 0 && l.units.Of(op) != "" {
		l.watchSystemd()
	}
	go func() {
		r := l.execute(ctx, e)
		if l.clearForStop(&r) {
			r = l.execute(ctx, e)
		}
		if l.cfg.Insist != nil && r.Op.Name == "stop" && !r.Succeeded() && lrmcore.Answered(&r) && !lrmcore.Futile(&r) && ctx.Err() == nil {
			r = l.insist(ctx, e, r)
		}
		if held := e.Op().CleanedUp; held != nil && lrmcore.IsProbe(&r.Op) && (lrmcore.Absent(&r) || !lrmcore.Running(r.RC)) {
			l.noteRemains(ctx, &r, held)
			l.askFormerAgent(ctx, e, &r, held)
		}
		r.QueueTime = waited
		cancel(nil)
		select {
		case l.ended <- &finish{e, r}:
		case <-l.gone:
		}
	}()
}

// insist has a failed stop repeated. The last stop counts.
func (l *LRM) insist(ctx context.Context, t *lrmcore.Execution, r lrmcore.Result) lrmcore.Result {
	newest := r
	l.cfg.Insist(ctx, r, func(op lrmcore.Op) lrmcore.Result {
		if !lrmcore.Answered(&newest) {
			return newest // after a killed stop, the success of another proves nothing
		}
		result := l.execute(ctx, lrmcore.Unqueued(op, t.CallID()))
		if op.Name == "stop" {
			newest = result
		}
		return result
	})
	last := newest
	last.Op, last.LastRun = r.Op, r.LastRun
	last.ExecTime = time.Since(r.LastRun)
	return last
}

// finished takes the end of an execution in.
func (l *LRM) finished(f *finish) {
	delete(l.flight, f.exec.CallID())
	if op := f.exec.Op(); op.Interval > 0 && !f.result.Succeeded() && l.cfg.Excused != nil && l.cfg.Excused(op) {
		f.exec.DropRepeat()
	}
	l.core.Finished(f.exec, f.result, time.Now())
	if err := l.journal.TakeError(); err != nil {
		l.cfg.Logger.Error(fmt.Sprintf("journal of the local resource manager: %v: nothing is started on this node until it can be written", err))
	}
}

// shutdown ends what is under way.
func (l *LRM) shutdown() {
	for id, f := range l.flight {
		if f.exec.Op().Name == "stop" { // the next executor waits for it
			delete(l.flight, id)
		} else {
			f.cancel(ErrClosed)
		}
	}
	late := time.NewTimer(2 * proc.KillWait)
	defer late.Stop()
	for len(l.flight) > 0 {
		select {
		case f := <-l.ended:
			delete(l.flight, f.exec.CallID())
		case <-late.C:
			l.flight = nil
		}
	}
	l.units.HandOver()
	l.journal.Close()
	l.journal.Cgroups().Remove()
}

// SetOwnParams takes the new [Op.OwnParams] of some primitives, so that a stop without a DC has them too.
func (l *LRM) SetOwnParams(changed map[string]lrmcore.OwnParams) {
	l.post(func() { l.core.SetOwnParams(changed) })
}

// Repeats returns the counters of recurring operations.
func (l *LRM) Repeats() (out counters.Repeats) {
	l.ask(func() { out = l.core.Repeats() })
	return out
}

// takeOver deals with what an earlier daemon left.
func (l *LRM) takeOver(old journal.State) {
	l.leftovers = old.Leftovers()
	l.inheritDevices(l.leftovers)
	for _, left := range old.Active() {
		l.core.Inherit(left)
		if old.Cgroups() == "" {
			l.units.AdoptSessions(&left.Op)
		}
	}
	l.scripts.TakeOver(old, l.core, l.quit)
	for _, left := range l.leftovers {
		if left.InFlight {
			l.core.LoseRole(&left.Op)
		}
		if left.InFlight && left.Op.Name == "start" {
			l.core.LoseStop(left.Op.Resource, false)
		}
	}
}
