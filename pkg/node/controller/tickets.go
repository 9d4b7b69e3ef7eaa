package controller

import (
	"time"

	"github.com/quorate/quorate/cib"
)

// ForgetTicket asks to take a ticket out of the configuration, if it is still as it was.
type ForgetTicket struct{ State *cib.Element }

func (ForgetTicket) effect() {}

// Tickets are replicated with the configuration, so that a change that was acknowledged
// is not lost with the DC. But they count only as long as the cluster runs: when all of
// it was down, another cluster may have been granted them. So members tell at the join
// whether they have been in a cluster where they counted, and if none has, what there is
// of before is forgotten first.

// TicketRefusal is one sentence why a change of tickets cannot be taken now, "" if it can.
func (m *Machine) TicketRefusal() string {
	if !m.tickets {
		return "the cluster has not begun yet, and forgets what tickets it held before: nothing was changed, repeat the command in a moment"
	}
	return ""
}

// states are the tickets in the configuration.
func states(config *cib.Element) []*cib.Element {
	return config.Path("status", "tickets").All("ticket_state")
}

// counted is the configuration without tickets that do not count.
func (m *Machine) counted() *cib.Element {
	if st := m.config.First("status"); st != nil && !m.tickets {
		return m.config.WithReplaced(st, nil)
	}
	return m.config
}

// forgetRetry is how long the DC waits before it asks again to forget tickets.
const forgetRetry = time.Second

// forgetTickets is what the DC does until there are no tickets of before.
func (m *Machine) forgetTickets() {
	if m.tickets {
		return
	}
	old := states(m.config)
	switch {
	case len(old) == 0:
		m.tickets = true
		m.broadcast(true)
		return
	case m.now.Sub(m.dc.forgotten) < forgetRetry:
		return
	}
	m.dc.forgotten = m.now
	for _, e := range old {
		m.news("crmd", "ticket %s: its state is of before the whole cluster was down, and another may hold it now: it is forgotten", e.ID())
		m.do(ForgetTicket{e})
	}
}
