package netwatch

import (
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// An interface may be a resource itself, such as a VLAN in the group of its address. When its stop
// removes it, the node has lost no carrier: the next start creates it again.

// noteStop follows the stops of resources that are no addresses.
func (w *Watch) noteStop(op *lrmcore.Op, underWay bool) {
	w.stopsMu.Lock()
	defer w.stopsMu.Unlock()
	if underWay && op.Name == "stop" {
		w.stopping[op.Resource] = true
	} else if w.stopping[op.Resource] {
		delete(w.stopping, op.Resource)
		w.lastStop = time.Now()
	}
}

// byStop reports whether a stop may have just removed the interface of an address, which it does only after that has stopped.
func (w *Watch) byStop(resource string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, h := range w.held {
		if h.resource == resource {
			return false
		}
	}
	w.stopsMu.Lock()
	defer w.stopsMu.Unlock()
	return len(w.stopping) > 0 || time.Since(w.lastStop) < retry
}

// sighting is an interface as it was when it was last up.
type sighting struct {
	// parent is the interface that it is stacked on, or "".
	parent  string
	carrier bool
}

// follow takes the present state of the address's interface, which is nil if that is gone. If a stop has removed a
// virtual one, its parent stands for it. Without a parent a loss of carrier stays, or the address would return at once.
func (a *address) follow(l netlink.Link, names map[int]string, byStop func() bool) {
	seen := a.seen
	switch a.seen = nil; {
	case l != nil && l.Attrs().RawFlags&unix.IFF_UP != 0:
		if at := l.Attrs(); l.Type() != "device" && l.Type() != "veth" {
			a.seen = &sighting{carrier: at.RawFlags&unix.IFF_LOWER_UP != 0}
			if at.NetNsID < 0 {
				a.seen.parent = names[at.ParentIndex]
			}
			if seen != nil && seen.carrier && !a.seen.carrier && byStop() { // a bridge loses its ports first
				a.seen.carrier = true
			}
		}
	case seen != nil && (seen.parent != "" || seen.carrier) && byStop():
		a.last = seen.parent
	}
}
