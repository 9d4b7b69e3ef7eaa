package link

import (
	"bytes"
	"cmp"
	"time"

	"github.com/quorate/quorate/ccm"
)

// Pin ties the name of a node to one incarnation, and judges its links by its own
// deadtime. Of other incarnations only the heartbeats are delivered from then on; the
// caller decides whether one of them is a restart or a second machine.
func (t *Transport) Pin(node string, incarnation uint64, deadtime time.Duration) {
	t.sink.pinning.Store(true)
	t.do(func() {
		p := t.peers[node]
		if p == nil {
			return
		}
		p.pinned, p.deadtime = incarnation, deadtime
		if f := p.rival; f != nil && f.incarnation == incarnation {
			p.rival = nil
			t.hear(f)
			t.publish()
		}
	})
}

// unpinned handles a frame that is not from the pinned incarnation, and reports whether
// it is one. Its sender gets heartbeats too, or it would believe that it is alone.
func (t *Transport) unpinned(f *received) bool {
	p := t.peers[f.from]
	if p == nil || p.pinned == f.incarnation {
		return false
	}
	// A caller that has not accepted the newest incarnation may be waiting for an older one.
	if p.pinned == 0 && (!t.sink.pinning.Load() || f.incarnation >= p.incarnation) {
		return false
	}
	if f.kind != kindBeat || len(t.queue) >= maxQueuedEvents {
		return true
	}
	first := p.rival == nil || p.rival.incarnation != f.incarnation
	if p.rival = new(*f); first {
		t.publish()
	}
	t.emit(ccm.TransportEvent{Kind: ccm.DatagramReceived, From: p.name, Incarnation: f.incarnation, Payload: f.payload, Link: f.medium.link(), At: f.at})
	return true
}

func (t *Transport) deadtimeOf(p *peer) time.Duration { return cmp.Or(p.deadtime, t.cfg.Deadtime) }

// warntimeOf is the interval between heartbeats that counts as late for a peer.
func (t *Transport) warntimeOf(p *peer) time.Duration {
	if p.deadtime > t.cfg.Deadtime {
		return max(t.cfg.Warntime, p.deadtime/2)
	}
	return t.cfg.Warntime
}

// passNamesake hands on the heartbeat of another machine with this node's name. It may be a replay.
func (r *reader) passNamesake(f received) {
	if !r.sink.pinning.Load() {
		return
	}
	f.payload = bytes.Clone(f.payload)
	select {
	case r.sink.data <- f: // replays must not crowd out the peers' heartbeats
	default:
	}
}

// namesake delivers such a heartbeat, and reports whether the frame is one.
func (t *Transport) namesake(f *received) bool {
	if f.from != t.cfg.Self {
		return false
	}
	if len(t.queue) < maxQueuedEvents/2 {
		t.emit(ccm.TransportEvent{Kind: ccm.DatagramReceived, From: f.from, Incarnation: f.incarnation, Payload: f.payload, Link: f.medium.link(), At: f.at})
	}
	return true
}
