package pengine

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// healthEvidence lists the health attributes of a node that count in the strategy.
func (s *scheduler) healthEvidence(n *node) string {
	var out []string
	for _, k := range slices.Sorted(maps.Keys(n.attrs)) {
		if strings.HasPrefix(k, healthPrefix) && s.healthScore(n.attrs[k]) != 0 {
			out = append(out, k+"="+n.attrs[k])
		}
	}
	if s.cfg.health.base != 0 {
		out = append(out, fmt.Sprintf("node-health-base=%s", s.cfg.health.base))
	}
	return strings.Join(out, ", ")
}

// lacking says what a node has less of than is needed: "cpu: 4 needed, 1 left".
func (n *node) lacking(need amounts) string {
	var out []string
	for _, k := range need.names() {
		if need[k] > n.capacity[k] {
			out = append(out, fmt.Sprintf("%s: %d needed, %d left", k, need[k], n.capacity[k]))
		}
	}
	return strings.Join(out, ", ")
}

// lockedTo is the node to which a resource, or what it is part of, is locked.
func (r *resource) lockedTo() string {
	for p := r; p != nil; p = p.parent {
		if p.lockNode != nil {
			return p.lockNode.uname
		}
	}
	return "the node that was shut down"
}

// startBlocked says what keeps a primitive from the start that its placement needs,
// "" for nothing.
func (s *scheduler) startBlocked(r *resource) string {
	if r.variant != primitiveVariant || r.assigned == nil || !r.is(rManaged) {
		return ""
	}
	starts := !slices.Contains(r.running, r.assigned)
	for _, a := range r.actions {
		starts = starts || a.task == tStop && a.node == r.assigned && !a.is(aOptional)
	}
	for _, a := range r.actions {
		if !starts || a.task != tStart || a.node != r.assigned || a.is(aRunnable) {
			continue
		}
		what, unrunnable := strings.CutPrefix(a.reason, "unrunnable ")
		switch {
		case unrunnable:
			if i := strings.LastIndexByte(what, ' '); i >= 0 {
				return fmt.Sprintf("it needs the %s of %s first, which is not possible", what[i+1:], what[:i])
			}
			return fmt.Sprintf("it needs %s first, which is not possible", what)
		case a.reason == "no quorum", a.reason == "quorum freeze":
			return fmt.Sprintf("the cluster has no quorum (no-quorum-policy=%s)", s.option("no-quorum-policy", "stop"))
		case a.reason != "":
			return a.reason
		}
		if i := slices.IndexFunc(r.running, func(n *node) bool { return n.unclean }); i >= 0 {
			return r.running[i].uname + " may still be running it"
		}
		return a.node.uname + " cannot execute it"
	}
	return ""
}

// reason says why an action is needed; it names unfencing, which the tools call
// fencing as well.
func (s *scheduler) reason(a *action) string {
	if a.reason == "required stonith" && s.unfencing && a.node != nil && a.node.fence == nil && (a.rsc.is(rFenceDevice) || a.rsc.is(rNeedsUnfencing)) {
		return "it requires unfencing, and " + a.node.uname + " is unfenced"
	}
	return a.reason
}

// roleChange says why a running instance is promoted or demoted, "" if it is not.
func (s *scheduler) roleChange(r *resource) string {
	for _, a := range r.actions {
		promoted := a.task == tPromote && r.role == roleUnpromoted && r.next == rolePromoted
		demoted := a.task == tDemote && r.role == rolePromoted && r.next == roleUnpromoted
		if (promoted || demoted) && !a.is(aOptional) && a.is(aRunnable) {
			return s.promotionCause(a)
		}
	}
	return ""
}

// bundleSentence counts the containers of a bundle: the rest of it follows them.
func (s *scheduler) bundleSentence(r *resource, w *Why) string {
	on, reason := 0, "it has no containers"
	for _, rep := range r.bundle.replicas {
		for _, m := range w.Members {
			if m.Resource != rep.container.id {
				continue
			}
			if len(m.Nodes) > 0 && m.Blocked == "" {
				on++
			} else if _, why, ok := strings.Cut(m.Sentence, ": "); ok {
				reason = m.Resource + ": " + why
			}
		}
	}
	if on == 0 {
		return fmt.Sprintf("%s runs nowhere: %s", r.id, reason)
	}
	text := fmt.Sprintf("%s: %d of %d replicas run, on %s", r.id, on, len(r.bundle.replicas), strings.Join(w.Nodes, ", "))
	if on < len(r.bundle.replicas) {
		text += " (" + reason + ")"
	}
	return text
}

// containers returns where a bundle has its containers and is to have them.
func (r *resource) containers() (running, next []string) {
	running, next = []string{}, []string{}
	for _, rep := range r.bundle.replicas {
		running = union(running, names(rep.container.running))
		next = union(next, names(rep.container.nextNodes()))
	}
	return running, next
}

// fenceCause says why a node is fenced, or unfenced, and what delays it.
func (s *scheduler) fenceCause(a *action) string {
	name, delay, on := nodeName(a.node), "", false
	for _, p := range a.extra {
		switch p.Name {
		case "CRM_meta_stonith_action":
			on = p.Value == "on"
		case "CRM_meta_priority_fencing_delay":
			if p.Value != "0" {
				delay = fmt.Sprintf("; priority-fencing-delay holds it back %s s, since what %s runs has the highest priority (%d)", p.Value, name, a.node.priority)
			}
		}
	}
	switch {
	case on && !a.node.unfenced():
		return fmt.Sprintf("%s is unfenced: %s, and the node was not unfenced since it joined (%s)", name, a.reason, unfencedAttr)
	case on && a.reason == "":
		return fmt.Sprintf("%s is unfenced: the definition of a fencing device has changed", name)
	case on:
		return fmt.Sprintf("%s is unfenced: %s", name, a.reason)
	case a.reason == ticketLost:
		return fmt.Sprintf("%s is fenced: %s%s", name, a.reason, s.lostTickets(a.node)) + delay
	case a.reason != "":
		return fmt.Sprintf("%s is fenced: %s", name, a.reason) + delay
	case a.node != nil && a.node.unclean:
		return fmt.Sprintf("%s is fenced: its state is not known", name) + delay
	}
	return fmt.Sprintf("%s is fenced", name) + delay
}

// lostTickets names the tickets for whose loss a node is fenced.
func (s *scheduler) lostTickets(n *node) string {
	var out []string
	for _, r := range s.all {
		for _, d := range s.ticketDeps[r] {
			if d.loss == lossFence && !d.ticket.granted && slices.Contains(r.location(), n) {
				out = append(out, fmt.Sprintf("%s needs %s (%s)", r.id, d.ticket.id, d.id))
			}
		}
	}
	if len(out) == 0 {
		return ""
	}
	return ", " + strings.Join(out, ", ")
}
