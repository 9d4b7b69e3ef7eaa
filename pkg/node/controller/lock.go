package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// With the option shutdown-lock a resource waits for its node when that was shut down
// cleanly (Pacemaker Explained, "Cluster-Wide Configuration"). The policy engine says with
// a stop that it begins a lock; the DC keeps it in the status of the node until the
// resource starts again there, or the policy engine or an administrator gives it up. The next
// DC takes it over from the status that it knows.

const lockAttribute = "shutdown-lock"

func (m *Machine) locking() bool {
	on, _ := cib.ParseBool(m.option(lockAttribute)) // unset is false
	return on
}

// Locked tells whether the status of a document has a resource wait for a node.
func Locked(root *cib.Element, resource, node string) bool {
	return slices.ContainsFunc(root.First("status").All("node_state"), func(n *cib.Element) bool {
		return n.Get("uname") == node && slices.ContainsFunc(n.Path("lrm", "lrm_resources").All("lrm_resource"), func(r *cib.Element) bool {
			return r.ID() == resource && r.Get(lockAttribute) != ""
		})
	})
}

// lock begins or ends a lock with the result of an action of the graph.
func (m *Machine) lock(n *nodeStatus, msg *message, id int) {
	switch msg.Operation {
	case "start", "migrate_from":
		if n.locks[msg.Resource] != nil {
			delete(n.locks, msg.Resource)
			m.touched(n)
		}
	case "stop":
		if id < 0 || !m.dc.locks {
			return
		}
		i := slices.IndexFunc(m.dc.engine.Graph().Actions, func(a *pengine.GraphAction) bool { return a.ID == id })
		if i < 0 || m.dc.engine.Graph().Actions[i].ShutdownLock <= 0 {
			return
		}
		a := m.dc.engine.Graph().Actions[i]
		e := cib.New("lrm_resource", "id", msg.Resource, "type", a.Primitive.Type, "class", a.Primitive.Class)
		if a.Primitive.Provider != "" {
			e = e.WithAttr("provider", a.Primitive.Provider)
		}
		if n.locks == nil {
			n.locks = map[string]*cib.Element{}
		}
		n.locks[msg.Resource] = e.WithAttr(lockAttribute, itoa64(a.ShutdownLock))
		m.touched(n)
	}
}

// unlock gives a lock up.
func (m *Machine) unlock(a *pengine.GraphAction) {
	if n := m.dc.byName(a.Node); n != nil && a.Primitive != nil {
		delete(n.locks, a.Primitive.ID)
		m.touched(n)
	}
}

// release gives a lock up because an administrator on the node from wants it.
func (m *Machine) release(resource, node, from string) {
	if n := m.dc.byName(node); n != nil && n.locks[resource] != nil {
		m.news("crmd", "%s waits no longer for %s: its shutdown lock was cleared on %s", resource, node, from)
		delete(n.locks, resource)
		m.touched(n)
		m.want("the shutdown lock of " + resource + " was cleared")
	}
}

// restoreLocks takes over the locks that the last status told of.
func (m *Machine) restoreLocks() {
	for _, e := range m.before {
		n := m.dc.byName(e.Get("uname"))
		if n == nil {
			continue
		}
		for _, r := range e.Path("lrm", "lrm_resources").All("lrm_resource") {
			if at := r.Get(lockAttribute); at != "" {
				if n.locks == nil {
					n.locks = map[string]*cib.Element{}
				}
				n.locks[r.ID()] = r.WithChildren()
			}
		}
		n.dirty()
	}
}

// lockedHistory is the history of a node with its locks.
func (n *nodeStatus) lockedHistory() *history {
	if len(n.locks) == 0 {
		return n.hist
	}
	h := newHistory()
	if n.online {
		maps.Copy(h.rsc, n.hist.rsc)
	}
	for id, lock := range n.locks {
		if old := h.rsc[id]; old != nil {
			lock = old.WithAttr(lockAttribute, lock.Get(lockAttribute))
		}
		h.rsc[id] = lock
	}
	return h
}

// locksOf returns the locked resources of a node_state element, without their histories.
func locksOf(state *cib.Element) (locks []*cib.Element) {
	for _, rsc := range resourcesOf(state) {
		if rsc.Get(lockAttribute) != "" {
			locks = append(locks, rsc.WithChildren())
		}
	}
	return locks
}
