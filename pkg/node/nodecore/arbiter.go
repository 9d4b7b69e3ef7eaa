package nodecore

import (
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// ArbiterPoll is how often a leaving arbiter calls [LeavingArbiter.Needed].
const ArbiterPoll = 100 * time.Millisecond

// ArbiterHost is the world around an arbiter.
type ArbiterHost interface {
	QuorumWithout(names []string) bool
	Send(to string, payload []byte)
	NewID() string
}

// LeavingArbiter is an arbiter that was asked to stop. It leaves like a node whose stops are done.
type LeavingArbiter struct {
	Self     ccm.Member
	Deadtime time.Duration
	Since    time.Time
	State    *State
	Host     ArbiterHost
}

// Needed announces the departure, and reports whether the arbiter has to keep voting.
// awaited is the leaving node whose stops it waits for, if any.
func (a *LeavingArbiter) Needed(now time.Time, v ccm.View) (needed bool, awaited string) {
	announced := a.State.termsOf(a.Self).Left
	if !announced && v.Quorum {
		terms := exclusion.Terms{Serial: a.State.Terms()[a.Self.Name].Serial + 1, Incarnation: a.Self.Incarnation, View: v.Instance.Number, Leaving: true, Left: true}
		edits := NewEdits(a.Self.Name, arbiterEdits{a.Host})
		edits.View(now, v)
		edits.Edit(now, a.Host.NewID(), publication{Node: a.Self.Name, Terms: terms}.encode(), func(int, string) {}) // the state shows the outcome
	}
	return lastVote{self: a.Self.Name, state: a.State, view: v, quorumWithout: a.Host.QuorumWithout,
		waited: now.Sub(a.Since), deadtime: a.Deadtime, announced: announced}.needed()
}

// arbiterEdits is an arbiter as [Edits] sees it.
type arbiterEdits struct{ ArbiterHost }

func (h arbiterEdits) SendEdit(to string, payload []byte) {
	h.Send(to, append([]byte{tagEdit}, payload...))
}

func (arbiterEdits) Propose(_ string, _ []byte, done func(error)) { done(agree.ErrNotDC) }
