package link

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"time"
)

// Diagnosis is what the links know about why nodes do not hear each other.
type Diagnosis struct {
	// Closed says, by link, why its socket cannot be opened.
	Closed map[string]string `json:"closed,omitempty"`
	// Rejected describes the frames that are being dropped now, by the causes of
	// [Transport.Drops].
	Rejected map[string]string `json:"rejected,omitempty"`
	// Gossip has an entry for each other node. It is empty with serial links only.
	Gossip map[string]Probed `json:"gossip,omitempty"`
	// Lossy are the links that are up and keep losing heartbeats.
	Lossy []Loss `json:"lossy,omitempty"`
	// Strays are the peers whose addresses the ucast lines lack, and Unlisted the links on
	// which they lack that of this node. Both are normal behind NAT.
	Strays   []Stray  `json:"strays,omitempty"`
	Unlisted []string `json:"unlisted,omitempty"`
	// Own are this node's addresses on its links, in the order of ha.cf.
	Own []netip.Addr `json:"own,omitempty"`
}

// Probed is what gossip has learned about a node.
type Probed struct {
	Opinion Opinion `json:"opinion"`
	Version string  `json:"version,omitempty"`
	// ClockOffset is how far its wall clock is ahead of ours; 0 until measured.
	ClockOffset time.Duration `json:"clock_offset_ns,omitempty"`
}

// clockOffset holds the last two measurements of a peer's clock.
type clockOffset struct{ newest, previous time.Duration }

// value is the smaller of the two, so that one delayed answer does not look like skew.
func (c clockOffset) value() time.Duration {
	if c.newest.Abs() < c.previous.Abs() {
		return c.newest
	}
	return c.previous
}

// Diagnose returns the current diagnosis.
func (t *Transport) Diagnose() Diagnosis {
	d := Diagnosis{Closed: map[string]string{}, Gossip: map[string]Probed{}, Rejected: t.sink.drops.recent(3*t.cfg.Keepalive + time.Second)}
	d.Lossy, d.Own = t.losses(), t.own()
	d.Strays, d.Unlisted = t.addresses()
	for _, m := range t.media {
		if u, ok := m.(*udp); ok {
			if err := u.openErr.Load(); err != nil && *err != nil {
				d.Closed[u.iface] = (*err).Error()
			}
		}
	}
	if t.gossip == nil {
		return d
	}
	for _, p := range t.Peers() {
		if p.Type == "ping" {
			continue
		}
		t.gossip.mu.Lock()
		offset := t.gossip.clocks[p.Name].value()
		t.gossip.mu.Unlock()
		d.Gossip[p.Name] = Probed{Opinion: t.Witness(p.Name), Version: t.Meta(p.Name)["version"], ClockOffset: offset}
	}
	return d
}

// recent describes the causes for which a frame was dropped within the window.
func (d *drops) recent(window time.Duration) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := map[string]string{}
	for i, name := range dropNames {
		if c := &d.all[i]; c.sentence != "" && time.Since(c.last) < window {
			out[name] = c.sentence
		}
	}
	return out
}

// Rejects reports whether a packet is a frame, of whichever cluster, that these keys do
// not authenticate. It may overwrite the packet.
func (k Keys) Rejects(packet []byte) bool {
	if len(packet) < fixedHeader {
		return false
	}
	var f frame
	err := f.decode(packet, newAuthenticator(&k, binary.BigEndian.Uint32(packet[6:])), nil)
	return errors.Is(err, errKey) || errors.Is(err, errMAC)
}
