package pengine

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
)

// stateUnknown reports the values of a node_state that cannot be read. It returns
// true if they leave open whether the node is up.
func (s *scheduler) stateUnknown(n *node, e *cib.Element, member, peer cib.Presence) bool {
	unknown := cib.UnknownStates(e)
	for _, name := range unknown {
		s.errorf("node %s has the unknown value %s=%q in its status: it is not taken to mean down", n.uname, name, e.Get(name))
	}
	// With fencing, a member in an unknown join state is fenced, which settles it.
	join := slices.Contains(unknown, "join") && !s.cfg.fencing
	return member.Up && peer.Up && (member.Unknown || peer.Unknown || join)
}

// pendingTooLong reports whether the controller of a member has failed to join
// within node-pending-timeout.
func (s *scheduler) pendingTooLong(member, peer cib.Presence) bool {
	if member.Since == 0 || peer.Up {
		return false
	}
	limit := s.msOption("node-pending-timeout", "0")
	if limit == 0 {
		return false
	}
	deadline := time.Unix(member.Since+limit/1000, 0)
	(&ruleData{now: s.now, changes: &s.nextChange}).noteChange(deadline)
	return !s.now.Before(deadline)
}
