package link

import (
	"crypto/sha256"

	"github.com/quorate/quorate/ccm"
)

// Repeat is [Transport.Message] in class [ccm.Control] for a message that the caller sends until it is
// answered. It is dropped while an equal one is on its way: on a slow link the copies would pile up
// faster than they leave.
func (t *Transport) Repeat(to string, payload []byte) {
	m, sum := envelope(payload), sha256.Sum256(payload)
	t.do(func() {
		if p := t.peers[to]; p == nil || !p.alive || p.out == nil || p.out.classes[ccm.Control].pending.admit(sum) {
			t.queueMessage(to, ccm.Control, m)
		}
	})
}

type digest = [sha256.Size]byte

// pending knows which repeatable messages of a class are not yet acknowledged.
type pending struct {
	pushed, acked uint64 // all messages are numbered, and acknowledged in order
	byNumber      map[uint64]digest
	has           map[digest]bool
}

// admit reports whether no equal message is pending, and then records it as the next to be pushed.
func (p *pending) admit(d digest) bool {
	if p.has[d] {
		return false
	}
	if p.has == nil {
		p.byNumber, p.has = map[uint64]digest{}, map[digest]bool{}
	}
	p.byNumber[p.pushed], p.has[d] = d, true
	return true
}

// ack forgets the oldest message.
func (p *pending) ack() {
	if d, ok := p.byNumber[p.acked]; ok {
		delete(p.has, d)
		delete(p.byNumber, p.acked)
	}
	p.acked++
}
