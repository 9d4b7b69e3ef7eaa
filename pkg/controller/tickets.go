package controller

import (
	"fmt"
	"strings"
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
//
// A DC of a version that knows no tickets decides as if none were granted, and its first
// change takes them out. So none is granted while there is such a member. One that comes
// when there are tickets does not end them, and they can still be revoked.

// TicketRefusal is one sentence why a change of tickets cannot be taken now, "" if it can;
// grants tells that it grants one.
func (m *Machine) TicketRefusal(grants bool) string {
	switch {
	case len(m.noTickets) > 0 && (grants || len(states(m.counted())) == 0):
		return fmt.Sprintf("nothing was changed: the cluster would lose tickets, for an older version of quorate runs on %s; upgrade it there first", strings.Join(m.noTickets, ", "))
	case !m.tickets:
		return "the cluster has not begun yet, and forgets what tickets it held before: nothing was changed, repeat the command in a moment"
	}
	return ""
}

// ticketsOf takes what a member tells the DC of tickets at the join.
func (m *Machine) ticketsOf(name string, count *bool) {
	if count != nil {
		m.dc.tickets = m.dc.tickets || *count
		return
	}
	m.dc.noTickets = append(m.dc.noTickets, name)
	if len(states(m.config)) > 0 {
		m.warn("crmd", "an older version of quorate runs on %s: the cluster loses its tickets when that node becomes the DC; upgrade it", name)
	}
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
