package guard

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// unknown stands for whatever a journal that cannot be read may list. No stop releases it, and it
// has the earliest deadline of any service.
var unknown = lrmcore.Leftover{Op: lrmcore.Op{Resource: "an unknown resource"}, Active: true, InFlight: true, Promoted: true}

// held returns what the journal says is active or in flight here.
func (p *process) held() []lrmcore.Leftover {
	if p.state != nil && !p.state.Enforced() {
		return nil
	}
	found, err := p.journal().Read()
	if err != nil && !p.complained {
		p.log.Error(fmt.Sprintf("what is active here is not known: %v", err))
	}
	if p.complained = err != nil; (err != nil || p.blind) && p.mayHold() {
		found = append(found, unknown)
	}
	return found
}

func (p *process) journal() *journal.Reader {
	if p.reader == nil {
		p.reader = journal.NewReader(journal.File(filepath.Join(p.runDir, ResourceDir)))
	}
	return p.reader
}

// mayHold reports whether anything but the journal speaks for a resource that has to go. No page
// outlasts a boot, so a reset for an unreadable journal does not repeat.
func (p *process) mayHold() bool {
	if p.state == nil || p.state.Stop() == 0 || p.state.has(flagGoodbye|flagDone) {
		return false
	}
	plan := p.plan()
	for id := range plan.Resources {
		if !plan.Times(&lrmcore.Op{Resource: id}, true).Keep {
			return true
		}
	}
	return len(plan.Resources) == 0
}

// restoreJournal repairs the journal of a dead daemon for whoever reads it next, and reports
// whether it then lists all that may be active.
func (p *process) restoreJournal() bool {
	damage, err := p.journal().Restore()
	switch {
	case err != nil:
		p.log.Error(fmt.Sprintf("the journal cannot be repaired: %v", err))
	case damage != nil:
		p.log.Error(fmt.Sprintf("%v: replaced by what the guard read last", damage))
	}
	return err == nil
}

// left returns the names of the resources that go at the end of the lease.
func (p *process) left() []string { return exclusion.Names(p.plan().Goes(p.held())) }

// instructions returns what the daemon has said last. A torn file keeps nothing.
func (p *process) instructions() Instructions {
	file := filepath.Join(p.runDir, keepName)
	info, err := os.Stat(file)
	if old := p.toldBy; err != nil || old != nil && os.SameFile(info, old) && info.ModTime().Equal(old.ModTime()) && info.Size() == old.Size() {
		return p.told
	}
	var in Instructions
	if b, err := readKeep(file); err != nil || json.Unmarshal(b, &in) != nil {
		return Instructions{}
	}
	if time.Since(info.ModTime()) > time.Second { // or the next version could have the same date
		p.told, p.toldBy = in, info
	}
	return in
}

// plan returns the daemon's plan. Without one, everything goes within the stop bound.
func (p *process) plan() *exclusion.Plan {
	if plan := p.instructions().Plan; plan != nil {
		return plan
	}
	plan := &exclusion.Plan{Terms: exclusion.Terms{Holds: map[string]time.Duration{}}}
	if p.state != nil {
		plan.Bound = time.Duration(p.state.p.bound.Load())
	}
	return plan
}

// executor returns how agents are run without the daemon.
func (p *process) executor(in Instructions) lrm.Config {
	return lrm.Config{RunDir: filepath.Join(p.runDir, ResourceDir), Logger: p.log, HeartbeatDir: in.Scripts, ExtraEnv: in.Env,
		Self: in.Node, OCFRoot: in.OCFRoot, ToolsDir: in.Tools, StopsKilled: p.unguarded}
}

// cutAddresses removes the addresses that go at the end of the lease.
func (p *process) cutAddresses() {
	var ops []lrmcore.Op
	for _, l := range p.plan().Goes(p.held()) {
		if agents.IsAddress(l.Op.Class, l.Op.Provider, l.Op.Type) {
			ops = append(ops, l.Op)
		}
	}
	var cuts []Cut
	for _, name := range p.removeAddresses(ops) {
		cuts = append(cuts, Cut{Resource: name, At: time.Now(), How: lrmcore.ReleasedByForce, By: "the guard", Reason: "this node, or its daemon, was not run in time"})
	}
	noteCuts(p.runDir, cuts, p.log)
}

// removeAddresses removes addresses on this thread, and returns those that are gone.
func (p *process) removeAddresses(ops []lrmcore.Op) (gone []string) {
	for _, op := range ops {
		if err := lrm.Force(context.Background(), lrm.Config{RunDir: filepath.Join(p.runDir, ResourceDir)}, op); err != nil {
			p.log.Error(fmt.Sprintf("%s: %v", op.Resource, err))
			continue
		}
		gone = append(gone, op.Resource)
	}
	return gone
}

// follow stops the resources of a dead daemon by its plan. It runs on its own goroutine.
func (p *process) follow(plan *exclusion.Plan, in Instructions, leaseEnd time.Time) {
	defer p.stopped.Store(true)
	began, cfg := time.Now(), p.executor(in)
	// Some agents read the configuration even to stop, and no daemon would answer them.
	scratch := filepath.Join(p.runDir, "guard.cib")
	if b, err := bounded.ReadFile(in.CIB, bounded.State); err == nil && os.WriteFile(scratch, b, 0o600) == nil {
		defer os.Remove(scratch)
		cfg.ExtraEnv = append(slices.Clone(cfg.ExtraEnv), "CIB_file="+scratch)
	}
	l := lrm.New(cfg)
	defer l.Close()
	go func() {
		for range l.Results() { // nobody is left to hear them
		}
	}()
	l.StopBy(plan.StopPlan(exclusion.Occasion{LeaseEnd: leaseEnd, Leave: began}))
	for busy := true; busy; time.Sleep(time.Duration(poll)) {
		progress := l.Progress()
		p.report(progress.Outcomes)
		busy = progress.Busy
	}
	p.log.Info(fmt.Sprintf("the guard is done after %v", time.Since(began).Round(time.Millisecond)))
}

// report logs outcomes and keeps them for the status.
func (p *process) report(outcomes []lrmcore.Released) {
	var cuts []Cut
	for _, r := range outcomes {
		if r.How == lrmcore.NotReleased || r.How == lrmcore.ReleasedByForce {
			cuts = append(cuts, Cut{Resource: r.Resource, At: time.Now(), How: r.How, Reason: r.Reason, By: "the guard"})
		}
		if r.How == lrmcore.NotReleased {
			p.log.Error(fmt.Sprintf("%s may still be active here: %s", r.Resource, r.Reason))
			continue
		}
		p.log.Warn(fmt.Sprintf("%s: %s after %v", r.Resource, r.How, r.Took.Round(time.Millisecond)))
	}
	noteCuts(p.runDir, cuts, p.log)
}

// reset tries the ways to reset the machine in turn, each with the time it
// takes.
func (p *process) reset(reason string) {
	for _, r := range p.resets {
		p.state.flag(flagReset, true)
		p.log.Error(fmt.Sprintf("this node is reset (%s): %s", r.Name(), reason))
		if err := r.Reset(reason); err != nil {
			p.log.Error(fmt.Sprintf("reset by %s: %v", r.Name(), err))
			continue
		}
		if r.Within() == 0 {
			return
		}
		time.Sleep(r.Within() + time.Second) // the machine should not live to see its end
	}
	p.log.Error("this node cannot be reset, exclusion is not enforced: " + reason)
}
