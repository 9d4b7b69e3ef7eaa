package agree

// pace is the interval of a peer's heartbeats. It is measured, because heartbeats do not state it, and it
// differs from this node's while timers are being changed node by node.
type pace struct{ interval, lastGap int64 }

// note takes the time between two heartbeats by the sender's clock. Only two equal gaps in a row count,
// because an extra heartbeat shortens one and a lost one lengthens it.
func (p *pace) note(gap int64) {
	if max(gap, p.lastGap)-min(gap, p.lastGap) <= gap/8 {
		p.interval = min(gap, p.lastGap)
	}
	p.lastGap = gap
}

// intervalOf is how often a peer is expected to send heartbeats: never more often than this
// node, and otherwise at least five times in its deadtime, as [NewTiming] has it.
func (m *Machine) intervalOf(p *peer) int64 {
	return max(m.t.k, min(p.pace.interval, m.deadtimeOf(p)/5))
}

// inStep reports whether the members send their heartbeats when that of the DC arrives, so that a node handles all
// heartbeats and acknowledgements of an interval at once. The DC's interval is a little shorter than theirs, so its
// heartbeat catches up with their timers and then stays ahead. No interval is longer than k.
// In a large cluster such a burst would delay acknowledgements.
func (m *Machine) inStep() bool { return m.cfg.InStep && len(m.names) <= fewNodes }

// ownInterval is the time until this node's next routine heartbeat.
func (m *Machine) ownInterval() int64 {
	if m.inStep() && m.leads() {
		return m.t.k - m.t.k/32
	}
	return m.t.k
}

// keepStep takes a heartbeat of a DC.
func (m *Machine) keepStep() {
	if m.inStep() && m.nextBeat-m.now < m.t.k/4 {
		m.nextBeat = min(m.nextBeat, m.now)
	}
}
