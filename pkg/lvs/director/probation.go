package director

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
)

const (
	// probationTime bounds the wait for a holder that sends no connections, as an older
	// version does not. By then the kernel has told of all that carry traffic.
	probationTime = 30 * time.Second
	// askAgain is how long after their receipt connections may still be missing.
	askAgain = 3 * time.Second
)

// probation keeps planned moves away from a director that has just started or rejoined,
// until it is known to work and has the connections. It is pure.
type probation struct {
	since time.Time
	over  bool
	// request is published to ask for the connections; answered is when all holders had sent them.
	request  string
	answered time.Time
}

// judge returns why the director is not ready, or "", and puts its request into own.
// unproven is what else is still open. expired is set once, when the wait is given up.
func (p *probation) judge(own *lvs.Report, peers []lvs.Report, quorum bool, unproven string, now time.Time) (why string, expired bool) {
	const lacking = "it does not have the connections yet"
	holders := slices.DeleteFunc(slices.Clone(peers), func(r lvs.Report) bool { return !r.Holds() })
	switch {
	case !quorum && own.Sync != "": // the sync network may be what has failed
		*p = probation{since: now}
		return lacking, false
	case p.over:
		return "", false
	case len(holders) == 0 && (p.since.IsZero() || own.Holds()):
		p.over = true
		return "", false
	case p.since.IsZero():
		p.since = now
	case now.Sub(p.since) > probationTime:
		p.over = true
		return "", len(holders) > 0
	}
	if unproven != "" {
		return unproven, false
	}
	if own.Sync != "" && !p.hasConnections(own, holders, now) {
		own.Request = p.request
		return lacking, false
	}
	p.over = true
	return "", false
}

func (p *probation) hasConnections(own *lvs.Report, holders []lvs.Report, now time.Time) bool {
	if p.request == "" || !p.answered.IsZero() && now.Sub(p.answered) > askAgain {
		p.request, p.answered = token(), time.Time{}
	}
	need := 0
	for _, h := range holders {
		n, sent := h.Sent[p.request]
		if h.Sync != "" && !sent {
			return false
		}
		need = max(need, n) // holders may have sent the same ones
	}
	if len(holders) == 0 {
		return false // the addresses are on their way to another director
	}
	if p.answered.IsZero() {
		p.answered = now
	}
	have := 0
	for _, s := range own.Services {
		for _, r := range s.Servers {
			have += int(r.Active + r.Inactive)
		}
	}
	return have >= need-need/100 // some have expired meanwhile
}
