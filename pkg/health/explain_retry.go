package health

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/pengine"
)

// Retry is what the failures of a resource on a node lead to.
type Retry struct {
	// Count failures happened; Limit is migration-threshold, 0 for none.
	Count, Limit pengine.Score
	// Banned tells that they keep the resource off the node.
	Banned bool
	// LastResort tells that the ban ends when the resource can run on no other node.
	LastResort bool
	// At is when they are forgotten, the zero time if only an administrator can do
	// that; Timeout is the failure-timeout behind it.
	At      time.Time
	Timeout time.Duration
}

// RetryOf returns that for one resource on a node; ok is false if it has not failed, or
// its failures neither keep it away nor will be forgotten.
func RetryOf(n pengine.Node, r pengine.Resource) (x Retry, ok bool) {
	if !r.OK() {
		return x, false
	}
	count, last := r.FailCount(n, true)
	if count <= 0 {
		return x, false
	}
	x = Retry{Count: count, Limit: r.MigrationThreshold(), Timeout: r.FailureTimeout(), LastResort: r.AutoRecovers()}
	x.Banned = count >= pengine.Infinity || x.Limit > 0 && count >= x.Limit
	if x.Timeout == 0 || last.IsZero() {
		return x, x.Banned
	}
	x.At = last.Add(x.Timeout)
	return x, true
}

// Failures counts them in words.
func (x Retry) Failures() string {
	what := fmt.Sprintf("%d failures", x.Count)
	switch {
	case x.Count >= pengine.Infinity:
		what = "a failure that counts as INFINITY"
	case x.Count == 1:
		what = "1 failure"
	}
	if !x.Banned && x.Limit > 0 && x.Limit < pengine.Infinity {
		what += fmt.Sprintf(" of %d", x.Limit)
	}
	if x.Banned && x.LastResort {
		what += " (unless no other node can run it)"
	}
	return what
}
