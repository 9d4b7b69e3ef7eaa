package agree

import (
	"math"
	"slices"
)

// A store is retired once another one has been admitted under its node's name. Its machine must never
// have that name again, because the fence device now controls the replacement (rule 33).

// storeKeeper is an [App] that remembers the stores of each node.
type storeKeeper interface {
	// RecordStore makes a store the node's newest. "" is the unknown one of a node that missed the first state.
	RecordStore(node, store string)
	// RetiredStores returns all but the newest.
	RetiredStores(node string) []string
}

// retiredStamp is [Stored].Removed of a retired store. No state is ever newer.
var retiredStamp = Ballot{Number: math.MaxInt64}

// setVoters replaces V, and tells the app of the stores that go and come.
func (r *replica) setVoters(next Voters) {
	if app, ok := r.app.(storeKeeper); ok {
		for _, name := range r.meta.Voters.Names() {
			old, now := r.meta.Voters[name].Disk, next[name].Disk
			for _, store := range []string{old, now} {
				if store != "" && old != now {
					app.RecordStore(name, store)
				}
			}
		}
	}
	r.meta.setVoters(next)
}

// recordMissing tells the app of the voters without which the first state is made.
func (r *replica) recordMissing() {
	app, ok := r.app.(storeKeeper)
	for _, name := range r.meta.Voters.Names() {
		if ok && r.meta.Voters[name].Disk == "" {
			app.RecordStore(name, "")
		}
	}
}

func (m *Machine) retiredStores(node string) []string {
	if app, ok := m.rep.app.(storeKeeper); ok {
		return app.RetiredStores(node)
	}
	return nil
}

// fromRetired reports whether a heartbeat comes from a retired store. Version 0.2.0 may have admitted one again.
func (m *Machine) fromRetired(node string, b *Beat) bool {
	return b != nil && b.Disk != m.rep.meta.Voters[node].Disk && slices.Contains(m.retiredStores(node), b.Disk)
}

func (m *Machine) isRetired() bool { return m.removed == retiredStamp }

// retire ends this store's part in the cluster, also beyond a restart at which nobody is heard.
func (m *Machine) retire() {
	if m.isRetired() {
		return
	}
	m.note(true, "%s", m.retiredSentence())
	m.markRemoved(retiredStamp)
}

func (m *Machine) retiredSentence() string {
	return "another machine or state directory has replaced this one as " + m.cfg.Self +
		"; to use this machine again, power the other off, point the fence device at this one, delete cluster.db in its state directory and restart the daemon"
}
