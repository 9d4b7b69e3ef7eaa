package controller

import "github.com/quorate/quorate/lrm/lrmcore"

// toldAgainKey is the transition key of the reports of tellOwnStops.
const toldAgainKey = "stopped"

// countsAsStop reports whether an operation that no DC asked for is one of the node's own stops.
func countsAsStop(operation string) bool {
	return operation == "stop" || operation == "demote" || operation == "monitor"
}

// tellOwnStops makes sure that the DC knows what has been stopped here: a report
// made without quorum was not sent. The count comes with the refusal that follows,
// because the DC may plan after any one of these reports.
func (m *Machine) tellOwnStops() {
	if m.toldStops == m.ownStops {
		return
	}
	m.toldStops = m.ownStops
	for _, n := range m.hist.names() {
		m.send(m.view.DC, &message{Kind: msgResult, Resource: n, TransitionKey: toldAgainKey,
			OpKey: lrmcore.OpKey(n, "stop", 0), Resources: m.resourceText(n)})
	}
}

// countOwnStops takes the count of a result only if no report of a stop is missing before it.
// Otherwise the count stays behind, so that the member refuses the next start and reports again.
func (n *nodeStatus) countOwnStops(msg *message) {
	next := msg.TransitionKey == ownKey && countsAsStop(msg.Operation) && msg.OwnStops == n.ownStops+1
	if next || msg.Refused != "" {
		n.ownStops = max(n.ownStops, msg.OwnStops)
	}
}
