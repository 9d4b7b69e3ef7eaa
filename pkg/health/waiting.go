package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
)

// Countdown says for how long a daemon that has just started still waits for the other nodes.
// It is "" unless the end of initdead would give it quorum.
func Countdown(st *client.Status, now time.Time) string {
	if st == nil || st.Observed == nil || st.View.Quorum || st.View.Instance.Number != 0 || shutOut(st.View) {
		return ""
	}
	left := st.Started.Add(st.Observed.Initdead).Sub(now)
	voters, missing := agree.Voters{}, []string{}
	for _, e := range st.Electorate {
		if e.Votes > 0 {
			voters[e.Name] = agree.Voter{Weight: e.Votes}
			if e.Name != st.Node && !heard(peerOf(st, e.Name)) {
				missing = append(missing, e.Name)
			}
		}
	}
	rule, err := agree.NewQuorum(st.Observed.Quorum...)
	if err != nil || left <= 0 || len(missing) == 0 || !rule.Has(voters, func(name string) bool { return !slices.Contains(missing, name) }) {
		return ""
	}
	return fmt.Sprintf("%s has just started and waits for %s: %s of initdead are left", st.Node, strings.Join(missing, ", "), Age(left.Truncate(time.Second)+time.Second))
}

// justFenced reports whether a device has fenced a node that has not been heard since. The
// membership goes on counting such a node until deadtime is over.
func (in Input) justFenced(node string) bool {
	st := in.Local
	if st == nil || node == st.Node || !st.View.Has(node) {
		return false
	}
	links := peerOf(st, node).Links
	return len(links) > 0 && slices.ContainsFunc(st.Fencing, func(e fencing.Event) bool {
		// The record has whole seconds.
		since := in.Now.Sub(time.Unix(e.Completed+1, 0))
		return e.Target == node && e.Status == fencing.Success && e.Action != "on" && e.Delegate != fencing.Lease && e.Lived == 0 && since > -maxClockOffset &&
			!slices.ContainsFunc(links, func(l ccm.LinkStatus) bool { return l.Silence >= 0 && l.Silence < since })
	})
}
