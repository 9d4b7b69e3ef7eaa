package nodecore

import (
	"maps"
	"slices"
)

// storeHistory has the stores that each node has had, oldest first. "" stands for the unknown
// store of a node that was missing when the cluster was founded. A history is never modified.
type storeHistory map[string][]string

// maxStores bounds the history of one node.
const maxStores = 32

// storesHead begins the comment that holds the history in a snapshot.
var storesHead = []byte("<!--stores ")

func (s *State) history() storeHistory { return *s.stores.Load() }

// RecordStore makes a store the newest of a node.
func (s *State) RecordStore(node, store string) {
	next := storeHistory{}
	maps.Copy(next, s.history())
	list := append(slices.DeleteFunc(slices.Clone(next[node]), func(old string) bool { return old == store || old == "" }), store)
	next[node] = list[max(0, len(list)-maxStores):]
	s.stores.Store(&next)
}

// RetiredStores returns the stores of a node that another one has replaced.
func (s *State) RetiredStores(node string) []string {
	list := s.history()[node]
	return list[:max(0, len(list)-1)]
}

// missedFounding reports whether a node was missing when the cluster was founded, and has not joined since.
func (s *State) missedFounding(node string) bool { return slices.Contains(s.history()[node], "") }
