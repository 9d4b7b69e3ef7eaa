package lrm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// earlier are the processes of a script's service before its stop. own are its [namesakes], which are
// looked for then because the stop may remove the pid file, and so is byHand.
type earlier struct {
	all, own, byHand []procStat
	// stop knows of the successors of launched processes.
	stop Op
}

// beforeStop returns the processes by which [LRM.endLeft] tells the workers of a script's service.
func (l *LRM) beforeStop(op *Op) earlier {
	if op.Name != "stop" || !mayHaveProcesses(op) || needsMark(op) || l.unitOf(op) != "" {
		return earlier{}
	}
	all := l.processesOf(op.Resource)
	stop := withSuccessors(*op, all)
	return earlier{all, namesakes(&stop, all), handStarted(op, all), stop}
}

// endLeft ends the processes of a service that a successful stop has left. Other agents than the
// known ones may have launched a daemon that is shared, such as rpcbind, so only the service and its workers are ended.
func (l *LRM) endLeft(ctx context.Context, r *Result, was earlier) {
	op, before := &r.Op, was.all
	left := func() []procStat { return l.leftBy(op) }
	if len(was.byHand) > 0 {
		l.endHandStarted(ctx, r, was.byHand)
	}
	switch {
	case needsMark(op), op.Class == "service" && l.resolved(op).Class == "systemd": // an init script may have started that one
		endProcesses(ctx, r, left, func() {
			l.killProcesses(ctx, op.Resource)
			l.killFound(op.Resource, backendsOf(op))
		})
		if r.Succeeded() {
			l.forgetDetached(op.Resource)
		}
	case len(before) > 0:
		op, unaffected := &was.stop, awaitEffect(ctx, left, before)
		lost := lostByScript(op, unaffected, slices.Concat(was.own, namesakes(op, unaffected)))
		workers := func() []procStat {
			now := left()
			orphans := workersAmong(now, before, op.Launched)
			own := slices.Concat(was.own, namesakes(op, now), withDescendants(among(now, lost), now))
			return among(now, append(own, orphans...))
		}
		found := workers()
		if now := without(unaffected, found); len(now) > 0 {
			text := fmt.Sprintf("the agent of %s reports a stop, but has not ended %s [%d], which it had launched", op.Resource, clean(now[0].name), now[0].pid)
			if op.StopFailed {
				r.RC, r.Seen, r.ExitReason = ErrGeneric, Present, text+", and an earlier stop has failed; end that process and clean up, or clean up in maintenance if others need it"
				return
			}
			l.cfg.Logger.Warn(text)
		}
		if len(found) > 0 {
			l.cfg.Logger.Info(fmt.Sprintf("%s: ending %d remaining process(es), among them %s [%d]", op.Resource, len(found), clean(found[0].name), found[0].pid))
		}
		endProcesses(ctx, r, workers, func() { l.killFound(op.Resource, workers()) })
	}
}

// webPatience is how long the leftovers of webServers may take to end. They have no data to save,
// and the site is down meanwhile.
const webPatience = 15 * time.Second

// effectPatience is how long a service may outlive a stop that only sends a signal. It is short because
// it also delays the stop of an agent that has launched nothing but a shared daemon.
const effectPatience = 2 * time.Second

// awaitEffect waits until one of the topmost processes of an earlier look has ended. If none does, it returns them.
func awaitEffect(ctx context.Context, find func() []procStat, before []procStat) []procStat {
	tops := topmost(before)
	for end, most := time.Now().Add(effectPatience), mostOf(ctx); time.Now().Before(end) && time.Now().Before(most) && ctx.Err() == nil; time.Sleep(proofPause) {
		now := find()
		if slices.ContainsFunc(tops, func(p procStat) bool { return !slices.ContainsFunc(now, p.same) }) {
			return nil
		}
	}
	return tops
}

// topmost returns those of some processes whose parent is not among them.
func topmost(all []procStat) []procStat {
	return slices.DeleteFunc(slices.Clone(all), func(p procStat) bool {
		return slices.ContainsFunc(all, func(q procStat) bool { return q.pid == p.ppid })
	})
}

func without(all, some []procStat) []procStat {
	return slices.DeleteFunc(slices.Clone(all), func(p procStat) bool { return slices.ContainsFunc(some, p.same) })
}

func among(all, some []procStat) []procStat { return without(all, without(all, some)) }

func (p procStat) identity() string { return fmt.Sprintf("%d@%d", p.pid, p.startTime) }

func identities(all []procStat) (ids []string) {
	for _, p := range all {
		ids = append(ids, p.identity())
	}
	return ids
}

// workersAmong returns those of some processes that have been orphaned since an earlier look, with
// their descendants. Once a process that the start had launched has ended, older orphans count too,
// as after a crash. What a stop launches itself is not among the processes of its service.
func workersAmong(now, before []procStat, launched []string) (workers []procStat) {
	ended, tops, alive := without(before, now), topmost(now), identities(now)
	launchedEnded := slices.ContainsFunc(launched, func(id string) bool { return !slices.Contains(alive, id) })
	lost := func(p procStat) bool {
		i := slices.IndexFunc(before, p.same)
		if i < 0 || launchedEnded && !slices.Contains(launched, p.identity()) {
			return slices.ContainsFunc(tops, p.same)
		}
		return slices.ContainsFunc(ended, func(e procStat) bool { return e.pid == before[i].ppid })
	}
	for _, p := range now {
		if lost(p) {
			workers = append(workers, p)
		}
	}
	return withDescendants(workers, now)
}

// endProcesses asks some processes to end, kills them near the end of the stop's time, and fails
// the stop if any remains.
func endProcesses(ctx context.Context, r *Result, find func() []procStat, kill func()) {
	left := find()
	for _, p := range left {
		_ = unix.Kill(p.pid, unix.SIGTERM) // gone already is as good
		_ = unix.Kill(p.pid, unix.SIGCONT) // a suspended one handles no signal
	}
	end := killTime(ctx)
	if (slices.Contains(webServers, r.Op.Type) || isApacheScript(&r.Op)) && time.Until(end) > webPatience {
		end = time.Now().Add(webPatience)
	}
	ctx, cancel := withProofTime(ctx)
	defer cancel()
	for ; len(left) > 0 && ctx.Err() == nil; left = find() {
		if time.Now().After(end) {
			kill()
		}
		time.Sleep(proofPause)
	}
	if len(left) > 0 {
		r.RC, r.Seen, r.ExitReason = ErrGeneric, Present, "these processes of its program do not end: "+describe(left, r.Op.hide)
	}
}

// killTime is when a stop kills what has not ended. It leaves time for the proof.
func killTime(ctx context.Context) time.Time {
	end := mostOf(ctx)
	if deadline, ok := ctx.Deadline(); ok && deadline.Sub(end) < time.Second {
		return deadline.Add(-min(time.Second, time.Until(deadline)*3/4))
	}
	return end
}

// proofTime is by how much the proof that killed processes are gone may exceed the timeout of a stop.
// The kill is late by design, so a busy machine would otherwise be fenced for it. No deadline moves by this.
const proofTime = 5 * time.Second

// withProofTime returns a context that is cancelled with that of a stop, but expires later.
func withProofTime(stop context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := stop.Deadline()
	if !ok {
		return context.WithCancel(stop)
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(stop), deadline.Add(proofTime))
	context.AfterFunc(stop, func() {
		if errors.Is(stop.Err(), context.Canceled) {
			cancel()
		}
	})
	return ctx, cancel
}
