package pengine

import "slices"

// newAction returns the action of a resource for a task on a node, which is
// created when it does not exist yet. n may be nil: any node matches.
func (s *scheduler) newAction(r *resource, task string, interval int64, n *node, optional bool) *action {
	return s.newKeyed(r, "", task, interval, n, optional)
}

func (s *scheduler) newKeyed(r *resource, key, task string, interval int64, n *node, optional bool) *action {
	s.checkpoint()
	var a *action
	if key == "" {
		a = r.find(task, interval, n)
	}
	for i := len(r.actions) - 1; key != "" && i >= 0; i-- {
		x := r.actions[i]
		if x.uuid() != key {
			continue
		}
		if n != nil && x.node == nil {
			x.node = n
		}
		if n == nil || x.node == n {
			a = x
			break
		}
	}
	if a == nil {
		a = s.addAction(r, key, task, interval, n, optional)
	}
	s.actionOptional(a, optional)
	s.actionRunnable(a, true)
	return a
}

// addAction creates an action without looking for an existing one.
func (s *scheduler) addAction(r *resource, key, task string, interval int64, n *node, optional bool) *action {
	if len(s.actionSlab) == 0 {
		s.actionSlab = make([]action, min(256, 16+len(s.actions)))
	}
	a := &s.actionSlab[0]
	s.actionSlab = s.actionSlab[1:]
	*a = action{id: s.nextAction, task: task, kt: task, interval: interval, key: key, rsc: r, node: n, targetRC: -1, flags: aRunnable, custom: key != ""}
	s.nextAction++
	if optional {
		a.flags |= aOptional
	}
	s.actions = append(s.actions, a)
	if r == nil {
		return a
	}
	r.index(a, len(s.nodes))
	opTask := task
	if r.variant == primitiveVariant {
		a.op = s.tell(s.operation(r, opTask, interval))
	} else {
		a.op = emptyOp
		if s.opts.Log {
			s.tell(s.operation(r, opTask, interval))
		}
	}
	if task == tStart || task == tPromote {
		switch {
		case r.is(rNeedsFencing):
			a.needs = needsFencing
		case r.is(rNeedsQuorum):
			a.needs = needsQuorum
		}
	}
	return a
}

var emptyOp = &opInfo{meta: map[string]string{"timeout": "20000"}, onFail: failRecover, failRole: roleStarted}

// actionOptional makes an action required unless its resource is unmanaged.
func (s *scheduler) actionOptional(a *action, optional bool) {
	if a.rsc != nil && a.node != nil && !a.is(aPseudo) && !a.rsc.is(rManaged) && a.interval == 0 {
		a.set(aOptional)
	} else if !optional {
		a.clear(aOptional)
	}
}

func (s *scheduler) actionRunnable(a *action, forGraph bool) {
	if a.is(aPseudo) || a.rsc == nil {
		return
	}
	switch {
	case a.node == nil:
		a.clear(aRunnable)
	case a.task == tLRMDelete:
		// It changes the CIB only.
	case !a.node.online && !(a.node.isGuest() && !a.node.reset):
		a.clear(aRunnable)
		if s.opts.Log {
			s.logf(logWarning, notRunnable, "%s on %s is unrunnable (node is offline)", a.uuid(), a.node.uname)
		}
		if a.rsc.is(rManaged) && forGraph && a.task == tStop && !a.node.unclean {
			s.fenceNode(a.node, a.task+" is unrunnable", false)
		}
	case a.node.pending:
		a.clear(aRunnable)
		if s.opts.Log {
			s.logf(logWarning, notRunnable, "Action %s on %s is unrunnable (node is pending)", a.uuid(), a.node.uname)
		}
	case s.backsOff(a):
		a.clear(aRunnable)
		a.reason = "back-off after repeated failures"
	case s.startsBesideUnknown(a):
		a.clear(aRunnable)
		a.reason = "the failed probe of an unmanaged resource that it needs"
	case a.needs == needsNothing:
		a.reason = ""
		if a.node.isGuest() && !s.canFence(a.node) {
			// Its host is lost and cannot be fenced.
			a.clear(aRunnable)
		} else {
			a.set(aRunnable)
		}
	default:
		switch s.quorumFor(a.rsc) {
		case quorumStop, quorumSuicide:
			a.clear(aRunnable)
			a.reason = "no quorum"
		case quorumFreeze:
			if !a.rsc.active(true) || a.rsc.next > a.rsc.role {
				a.clear(aRunnable)
				a.reason = "quorum freeze"
			}
		default:
			a.set(aRunnable)
		}
	}
}

// quorumFor returns the quorum policy in force for a resource; ignore with
// quorum.
func (s *scheduler) quorumFor(r *resource) quorumPolicy {
	if s.haveQuorum {
		return quorumIgnore
	}
	if s.cfg.quorum == quorumSuicide {
		return quorumIgnore
	}
	if s.cfg.quorum == quorumDemote {
		if r.role == rolePromoted || r.role == roleUnpromoted {
			if r.next > roleUnpromoted {
				s.setNext(r, roleUnpromoted, "no-quorum-policy=demote")
			}
			return quorumIgnore
		}
		return quorumStop
	}
	return s.cfg.quorum
}

func (s *scheduler) setNext(r *resource, to role, why string) {
	r.next = to
	if to == roleUnknown {
		why = ""
	}
	r.nextReason = why
}

// setReason gives an action a reason if it has none or if overwrite is set.
func (a *action) setReason(reason string, overwrite bool) {
	if overwrite || a.reason == "" {
		a.reason = reason
	}
}

// clearBecause clears a flag of a and remembers the action that caused it.
func (a *action) clearBecause(flag uint32, by *action) {
	if a.flags&flag == 0 {
		return
	}
	a.flags &^= flag
	if a.rsc != by.rsc {
		change := "required"
		switch flag {
		case aRunnable, aMigratable:
			change = "unrunnable"
		}
		text := change + " " + by.task
		if by.rsc != nil {
			text = change + " " + by.rsc.id + " " + by.task
		}
		a.setReason(text, flag == aMigratable)
	}
}

// activeOn reports whether what runs on a node counts as active there: not what is
// managed and was on a node that is safely down.
func (r *resource) activeOn(n *node) bool {
	return n.unclean || n.online || !r.is(rManaged) || n.state.Get(UnreleasedAttribute) != ""
}

// active reports whether a resource is active; all asks it of every child.
func (r *resource) active(all bool) bool {
	switch r.variant {
	case primitiveVariant:
		return slices.ContainsFunc(r.running, r.activeOn)
	case groupVariant:
		act, inactive := false, false
		for _, c := range r.children {
			if c.active(all) {
				act = true
			} else {
				inactive = true
			}
		}
		if all {
			return act && !inactive
		}
		return act
	}
	for _, c := range r.children {
		a := c.active(all)
		if !all && a {
			return true
		}
		if all && !a {
			return false
		}
	}
	return all
}

// state returns the role of the resource now or, for groups and clones, the
// highest of their children.
func (r *resource) state(current bool) role {
	if r.isBundle() {
		return roleUnknown
	}
	if r.variant == primitiveVariant {
		if current {
			return r.role
		}
		return r.next
	}
	best := roleUnknown
	for _, c := range r.children {
		best = max(best, c.state(current))
	}
	return best
}

// firstAction returns the newest action of r (not of its children) with the
// task, on the node if given.
func (r *resource) firstAction(task string, n *node) *action {
	list := r.others
	if task == tMonitor {
		list = r.actions
	}
	for i := len(list) - 1; i >= 0; i-- {
		a := list[i]
		if a.task != task {
			continue
		}
		if n == nil || a.node == n {
			return a
		}
	}
	return nil
}

// findKeyed returns the actions of r with task and interval; a nil node matches
// any, and an action without node gets the node.
func (r *resource) findKeyed(task string, interval int64, n *node) []*action {
	var out []*action
	list := r.withKey(task, interval)
	for i := len(list) - 1; i >= 0; i-- {
		a := list[i]
		if a.kt != task || a.interval != interval || a.custom {
			continue
		}
		if n != nil && a.node == nil {
			a.node = n
		}
		if n == nil || a.node == n {
			out = append(out, a)
		}
	}
	return out
}

// findExact returns the actions of r with task and interval planned exactly on
// the node.
func (r *resource) findExact(task string, interval int64, n *node) []*action {
	var out []*action
	if n == nil {
		return nil
	}
	list := r.withKey(task, interval)
	for i := len(list) - 1; i >= 0; i-- {
		a := list[i]
		if a.kt == task && a.interval == interval && a.node == n && !a.custom {
			out = append(out, a)
		}
	}
	return out
}

// pseudo returns a pseudo action of a collective resource.
func (s *scheduler) pseudo(r *resource, task string, optional, runnable bool) *action {
	a := s.newAction(r, task, 0, nil, optional)
	a.set(aPseudo)
	if runnable {
		a.set(aRunnable)
	} else {
		a.clear(aRunnable)
	}
	return a
}

// newGlobal returns the cluster action with the key.
func (s *scheduler) newGlobal(key, task string, n *node, optional bool) *action {
	a := s.nodeActions[key]
	if a == nil {
		a = s.addAction(nil, key, task, 0, n, optional)
		s.nodeActions[key] = a
		if n != nil {
			n.acts = append(n.acts, a)
		}
	}
	if !optional {
		a.clear(aOptional)
	}
	return a
}

func (s *scheduler) startAction(r *resource, n *node, optional bool) *action {
	return s.newAction(r, tStart, 0, n, optional)
}

func (s *scheduler) stopAction(r *resource, n *node, optional bool) *action {
	return s.newAction(r, tStop, 0, n, optional)
}

func (s *scheduler) promoteAction(r *resource, n *node, optional bool) *action {
	return s.newAction(r, tPromote, 0, n, optional)
}

func (s *scheduler) demoteAction(r *resource, n *node, optional bool) *action {
	return s.newAction(r, tDemote, 0, n, optional)
}
