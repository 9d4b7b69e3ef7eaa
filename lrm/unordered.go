package lrm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// An unmount kills the users of its file system. A service that no constraint orders after it
// may be saving its data just then, or running the stop command that proves its release.

const (
	// stopGap is how long the DC may take between one stop on a node and the next.
	stopGap = time.Second
	// userSearch bounds one search for the resource that uses a file system.
	userSearch = time.Second
)

// UnmountDelay is how long the stop of a resource with this agent or unit may wait for other
// stops before its timeout begins.
func UnmountDelay(agent string) time.Duration {
	if agent == "Filesystem" || isMountUnit(agent) {
		return 5 * time.Minute
	}
	return 0
}

// awaitUnordered delays the stop of a file system while another resource uses it and the node is
// stopping resources. It does not delay force.
func (l *LRM) awaitUnordered(ctx context.Context, t *task, op *Op) {
	if op.Name != "stop" || l.gone == nil || UnmountDelay(op.Type) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, UnmountDelay(op.Type))
	defer cancel()
	defer l.ask(func() { t.delayed = false })
	var user *Op
	for certain, lastStop := false, time.Now(); ctx.Err() == nil && time.Since(lastStop) < stopGap; time.Sleep(proofPause) {
		var stopping []string
		services := l.servicesBeside(op)
		l.ask(func() {
			now := time.Now()
			stopping = l.core.delay(t, user != nil, now)
			services = slices.DeleteFunc(services, func(s *Op) bool {
				return !l.core.seq.mayAwait(op.Resource, s.Resource, certain || user == nil, now)
			})
		})
		if !certain || l.forcedWithin(op.Resource, 0) || !slices.ContainsFunc(services, func(s *Op) bool { return s.Resource == user.Resource }) {
			former := user
			if user, certain = l.userOf(ctx, op, services); user == nil {
				return
			} else if certain && user != former {
				l.cfg.Logger.Warn(fmt.Sprintf("%s is to stop, but %s uses it: put the two in a group, or order them", op.Resource, user.Resource))
			}
		}
		// A stop that an earlier daemon has begun is in no queue.
		if certain && (len(stopping) > 0 || len(l.stopProcesses(user.Resource)) > 0) || slices.ContainsFunc(services, func(s *Op) bool { return s.Unreachable && slices.Contains(stopping, s.Resource) }) {
			lastStop = time.Now()
		}
	}
}

// mayAwait reports whether the deadlines still let the stop of a file system wait for a service.
func (s *sequence) mayAwait(mount, service string, certain bool, now time.Time) bool {
	it, user := s.item(mount), s.item(service)
	switch {
	case it == nil || !s.urgent:
		return true
	case s.holdsUp(it, map[*stopItem]bool{}):
		return false
	case it.Force.IsZero():
		return true
	case user == nil || user.Force.IsZero():
		return false
	}
	// Half of the time is kept if the user may have to be killed anyway, or if force proves no release.
	return certain && it.op.Device != "" && !user.Force.After(it.Force) || now.Before(it.share(1, 2))
}

// holdsUp reports whether a resource with a deadline stops only after an item. Addresses and file
// systems on devices do not count, because force releases them at once.
func (s *sequence) holdsUp(it *stopItem, seen map[*stopItem]bool) bool {
	seen[it] = true
	return slices.ContainsFunc(s.items, func(next *stopItem) bool {
		if seen[next] || next.done || !slices.Contains(next.users, it) {
			return false
		}
		return !next.Address && next.op.Device == "" && !next.Force.IsZero() || s.holdsUp(next, seen)
	})
}

// delay notes whether an execution waits for others. Then it holds no slot, and its timeout has not begun.
// It returns the other resources that do not wait too, and whose stop, or a step towards it, is queued or under way.
func (c *Core) delay(t *task, waits bool, now time.Time) (stopping []string) {
	if t.delayed = waits; waits && !t.began.IsZero() {
		c.sched.free(t)
		t.began = now
	}
	stops := func(t *task) bool {
		return t != nil && slices.Contains([]string{"stop", "demote", "notify", "migrate_to"}, t.op.Name)
	}
	for name, lane := range c.sched.lanes {
		waiting := lane.current != nil && lane.current.delayed
		if name != t.op.Resource && !waiting && (stops(lane.current) || slices.ContainsFunc(lane.queue, stops)) {
			stopping = append(stopping, name)
		}
	}
	return stopping
}

// servicesBeside returns the other active resources that may have processes.
func (l *LRM) servicesBeside(mount *Op) []*Op {
	return slices.DeleteFunc(l.journal.activeOps(), func(op *Op) bool {
		return op.Resource == mount.Resource || !mayHaveProcesses(op) || isMountUnit(op.Type)
	})
}

// userOf returns a service that uses a file system, or nil. If the users belong to none, it returns
// one whose processes are not known, such as a container; that answer is not certain.
func (l *LRM) userOf(ctx context.Context, mount *Op, services []*Op) (user *Op, certain bool) {
	if len(services) == 0 {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, userSearch)
	defer cancel()
	found := make(chan []int, 1)
	go func(op Op) { found <- l.files.usersOf(l.mountedAt(&op)) }(*mount) // stalled storage may not answer
	var pids []int
	select {
	case pids = <-found:
	case <-ctx.Done():
	}
	for i := 0; len(pids) > 0 && i < len(services) && ctx.Err() == nil; i++ {
		if l.ownsAny(ctx, *services[i], pids) {
			return services[i], true
		} else if services[i].Unreachable {
			user = services[i]
		}
	}
	if user == nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		l.cfg.Logger.Warn(fmt.Sprintf("the search for the users of %s did not end in time, so its stop waits only for services that are ordered after it", mount.Resource))
	}
	return user, false
}

func (l *LRM) mountedAt(op *Op) []string {
	if dir, _ := l.mountOf(op).Dir(); dir != "" { // the proof fails on an unreadable table
		return []string{dir}
	}
	return mountPoints(op)
}

// ownsAny reports whether one of some processes is known to belong to a service or its stop.
func (l *LRM) ownsAny(ctx context.Context, op Op, pids []int) bool {
	tag, own := l.serviceTag(op.Resource), map[string]bool{}
	for _, g := range serviceCgroups(tag) {
		for _, pid := range g.members() {
			own[pid] = true
		}
	}
	for _, p := range l.stopProcesses(op.Resource) {
		own[strconv.Itoa(p.pid)] = true
	}
	if l.unitOf(&op) != "" {
		_ = l.eachUnit(ctx, &op, func(b *bus, unit string) error {
			members, err := b.processes(ctx, unit)
			for _, pid := range members {
				own[strconv.Itoa(pid)] = true
			}
			return err
		})
	}
	return slices.ContainsFunc(pids, func(pid int) bool {
		return own[strconv.Itoa(pid)] || marked(pid, tag) || l.tagged(pid, tag, op.Resource)
	})
}
