package pengine

import (
	"errors"
	"strings"
	"time"
)

// What the controller writes into the status to slow down repeated recovery.
const (
	// BackoffPrefix begins a node attribute that is named like a fail count. For so many
	// seconds after that failure the resource is not started or promoted on the node.
	BackoffPrefix = "#backoff-"
	// BlockedAttribute of a failed stop says why it blocks its resource, where it would
	// otherwise have the node fenced.
	BlockedAttribute = "quorate-blocked"
	// RejectedAttribute of a failed start or probe tells that its agent did nothing. The
	// resource is stopped, where on-fail would have the node fenced.
	RejectedAttribute = "quorate-rejected"
	// RecoveredAttribute of a failure tells that a start or promotion has succeeded since,
	// which the history no longer shows.
	RecoveredAttribute = "quorate-recovered"
	// SparesAttribute of a failed stop tells that its on-fail forbade fencing. That
	// still holds when the resource, and with it the setting, has been removed.
	SparesAttribute = "quorate-spares"
)

// backsOff reports whether an action would recover a resource too early.
func (s *scheduler) backsOff(a *action) bool {
	r := a.rsc
	recovers := a.task == tStart && (r.role <= roleStopped || r.is(rFailed) && r.is(rStop)) ||
		a.task == tPromote && (r.role != rolePromoted || r.is(rFailed))
	if !recovers || r.variant != primitiveVariant || r.is(rStartPending) {
		return false
	}
	held := false
	for name, seconds := range a.node.attrs {
		if !s.failAttr(r, BackoffPrefix, name) || parseInt(seconds) <= 0 {
			continue
		}
		failed := time.Unix(parseInt(a.node.attrs["last-failure-"+strings.TrimPrefix(name, BackoffPrefix)]), 0)
		// A failure far in the future means that the clock was set back.
		if until := failed.Add(time.Duration(parseInt(seconds)) * time.Second); s.now.Before(until) && failed.Sub(s.now) < time.Minute {
			s.noteChange(until)
			held = true
		}
	}
	return held
}

// braked returns what a failure leads to, given what is configured for it.
func (h *opEntry) braked(r *resource, configured onFail) onFail {
	if configured == failFence && h.task == tStop && (h.xml.Get(BlockedAttribute) != "" || r.top().is(rOrphan) && h.xml.Get(SparesAttribute) != "") {
		return failBlock
	}
	if configured == failFence && h.xml.Get(RejectedAttribute) != "" {
		return failRecover
	}
	return configured
}

var errCancelled = errors.New("the run of the policy engine was cancelled")

// checkpoint leaves a cancelled run by a panic, which endCancelled turns into an error.
func (s *scheduler) checkpoint() {
	if s.opts.Cancel != nil && s.opts.Cancel.Load() {
		panic(errCancelled)
	}
}

func endCancelled(err *error) {
	if p := recover(); p == errCancelled {
		*err = errCancelled
	} else if p != nil {
		panic(p)
	}
}
