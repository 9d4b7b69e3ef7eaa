package controller

import (
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
)

// A member ignores messages of a view that is over, and the news that the DC has gone can overtake
// them. So a leaving DC waits until the members confirm its last status. Otherwise the next DC could
// lack its shutdown locks or, in a pair, take it for crashed and fence it.

// HandOver sends a leaving DC's last status to the members, once in each view, and reports
// whether all have confirmed it. Any other node waits until it
// has joined, because a DC that has just started does not know that it is leaving.
func (m *Machine) HandOver(now time.Time) bool {
	d := m.dc
	if m.now = now; d == nil {
		return m.view.Event != eventFlux && (m.admitted || !m.view.Quorum)
	}
	if len(d.waiting) > 0 {
		return false
	}
	if d.informed == nil {
		d.informed, d.pause = map[string]bool{m.cfg.Self: true}, 0
		m.broadcast(d.resend)
		for _, mem := range m.view.Members {
			if !d.informed[mem.Name] {
				m.send(mem.Name, &message{Kind: msgHandOver})
			}
		}
	}
	return !slices.ContainsFunc(m.view.Members, func(x ccm.Member) bool { return !d.informed[x.Name] })
}

// confirmHandOver answers a leaving DC once its last terms, which travel apart from messages, are here too.
func (m *Machine) confirmHandOver() {
	if m.handingOver != "" && m.terms[m.handingOver].Left {
		m.send(m.handingOver, &message{Kind: msgHandedOver})
		m.handingOver = ""
	}
}
