package controller

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// clearFailures drops the fail counts of a resource on a node, and the failure that its
// history tells of: the policy engine would ask for the same again and again.
func (m *Machine) clearFailures(a *pengine.GraphAction) {
	n := m.dc.byName(a.Node)
	if n == nil {
		return
	}
	name := strings.TrimSuffix(a.Key, "_clear_failcount_0")
	if op := n.hist.failure(name); op != nil {
		m.dc.cleared = append(m.dc.cleared, clearedFailure{n.uname, name, op})
	}
	gone := map[string]*string{}
	for k := range n.attrs {
		if failureOf(k, name) {
			gone[k] = nil
		}
	}
	for k := range gone {
		delete(n.attrs, k)
	}
	if len(gone) > 0 {
		m.touched(n)
		m.setAttrOn(n, gone)
	}
}

// clearedFailure is a failure of a resource on a node.
type clearedFailure struct {
	node, resource string
	op             *cib.Element
}

// sameRun reports whether two entries of one command tell of the same run. Only a recurring
// operation needs the date for that, which shifts when a node corrects its [calendar].
func sameRun(a, b *cib.Element) bool {
	return a.Get("call-id") == b.Get("call-id") && (a.Get("interval") == "0" || a.Get("last-rc-change") == b.Get("last-rc-change"))
}

// forgetCleared takes cleared failures out of the histories. Not before all that was planned
// with them is done: until then nothing else may tell that the resource has to be recovered.
// What they kept from running is planned for then.
func (m *Machine) forgetCleared(stuck []*pengine.GraphAction) {
	cleared := m.dc.cleared
	m.dc.cleared = nil
	for _, c := range cleared {
		n := m.dc.byName(c.node)
		if n == nil || slices.ContainsFunc(stuck, func(a *pengine.GraphAction) bool { return a.Primitive != nil && a.Primitive.ID == c.resource }) {
			continue
		}
		op := n.hist.failure(c.resource)
		if op == nil || op.Get("transition-magic") != c.op.Get("transition-magic") || !sameRun(op, c.op) { // it has failed again
			continue
		}
		n.hist.cancel(c.resource, op.ID())
		m.touched(n)
		if m.dc.wanted == "" {
			m.dc.wanted = "a failure of " + c.resource + " is forgotten"
		}
		if lastOp(n.hist.rsc[c.resource]).Get(neverRanAttribute) != "" && op.Get("operation") == "monitor" {
			// No agent has ever looked here: probe again before it starts anywhere.
			n.hist.forget(c.resource)
			m.keepCarried(n, c.resource)
			m.send(n.uname, &message{Kind: msgForget, Resource: c.resource})
			continue
		}
		m.send(n.uname, &message{Kind: msgForgetFailure, Resource: c.resource, TransitionKey: c.op.Get("transition-key")})
	}
}
