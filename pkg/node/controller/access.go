package controller

import "github.com/quorate/quorate/pkg/fencing"

// A node that is cut off from its storage keeps running, and so does its memory of having been
// unfenced. The history therefore records who was cut off, and the DC corrects that memory.

// unfencedAttr is the node attribute by which the policy engine knows that a node has access.
const unfencedAttr = "#node-unfenced"

// bar notes that an order is about to take a node's access. It may do so even if it fails or is given up.
func (m *Machine) bar(o *fencing.Order) {
	if o.Unfences && o.Action != "on" && m.fences.SetBarred(o.Target, true) {
		m.tellFencing()
	}
}

// readmit has a member unfenced again if it was cut off. The policy engine stops its resources
// first, and leaves it out while it is still to be fenced.
func (m *Machine) readmit(node string) {
	if m.dc == nil || !m.fences.Barred(node) || !m.view.Has(node) {
		return
	}
	if n := m.dc.byName(node); n != nil && n.attrs[unfencedAttr] != "" {
		m.news("tengine", "%s was cut off from its storage: it must be unfenced before it runs resources", node)
		m.dcAttr(n, unfencedAttr, nil)
		m.setAttrOn(n, map[string]*string{unfencedAttr: nil})
	}
}

// survivesFencing reports whether it is as expected that a fenced node's daemon is still there.
// fence-reaction asks for that daemon to end all the same.
func (m *Machine) survivesFencing(node string) bool {
	if !m.fences.Barred(node) || m.reaction() != "" {
		return false
	}
	for _, e := range m.fences.Events {
		if e.Target == node && e.Status == fencing.Success {
			return e.Delegate != fencing.Human
		}
	}
	return false
}
