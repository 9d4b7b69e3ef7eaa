package agree

// handle dispatches a message.
func (m *Machine) handle(in Input) {
	if ack, ok := in.Msg.(*Ack); ok && in.From == m.cfg.Self {
		m.onAck(in.From, ack)
		return
	}
	if m.takeNotice(in.Msg) {
		return
	}
	if b, ok := in.Msg.(*Beat); ok && in.From == m.cfg.Self {
		m.onNamesake(in.Incarnation, b)
		return
	}
	p := m.peers[in.From]
	if p == nil && m.cfg.Autojoin && in.From != m.cfg.Self && m.learn(in.From) {
		p = m.peers[in.From]
	}
	if _, ok := in.Msg.(*Refuse); p != nil && !ok && m.wasRemoved(in.From) && !m.takenBack(p, in) {
		m.refuse(p, in)
		return
	}
	if p != nil && m.contested(p, in) {
		return
	}
	if p == nil || in.Incarnation < p.inc || in.Incarnation <= p.left {
		if _, ok := in.Msg.(*Leaving); ok && p != nil && in.Incarnation == p.left {
			m.datagram(p.name, &Left{Incarnation: p.left}) // our answer was lost
		}
		if p != nil && in.Incarnation < p.inc && m.now-p.heard > 2*m.t.t && in.Incarnation != p.ignored && !p.alive {
			p.ignored = in.Incarnation
			m.note(true, "%s speaks with life %d, below its life %d heard before, and is not believed: its disk was lost and its calendar clock has gone back; set the clock and restart it", p.name, in.Incarnation, p.inc)
		}
		return
	}
	if in.Incarnation > p.inc {
		m.newLife(p, in.Incarnation)
	}
	if !p.profile.known() {
		p.profile = profileOf(in.Msg)
	}
	if m.ignoresVersion(p, in.Msg) {
		return
	}
	if m.leaving != nil {
		if _, ok := in.Msg.(*Left); !ok {
			return // neither promises nor confirms anything any more
		}
	}
	switch msg := in.Msg.(type) {
	case *Beat:
		m.onBeat(p, msg, in.At)
		return
	case *Echo:
		m.takeStake(p, msg)
		m.takeMissed(p, msg)
		m.takeStalled(p, msg)
		m.onEcho(p, msg)
		return
	}
	if _, ok := in.Msg.(*Propose); ok && m.second {
		return
	}
	m.targetOK = false
	switch msg := in.Msg.(type) {
	case *Refuse:
		m.onRefuse(p, msg)
	case *Leaving:
		m.onLeaving(p, msg)
	case *Left:
		m.onLeft(p, msg)
	case *Propose:
		m.onPropose(p, msg)
	case *Promise:
		m.onPromise(p.name, msg)
	case *Nack:
		m.onNack(msg)
	case *Fetch:
		m.onFetch(p, msg)
	case *State:
		m.onState(p, msg)
	case *Sync:
		m.onSync(p, msg)
	case *Synced:
		m.onSynced(p, msg)
	case *Open:
		m.onOpen(p, msg.Ballot)
	case *Changes:
		m.onChanges(p, msg)
	case *Ack:
		m.onAck(p.name, msg)
	case *Tail:
		m.onTail(p, msg)
	}
}
