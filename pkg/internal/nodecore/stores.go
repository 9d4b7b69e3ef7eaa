package nodecore

import "slices"

// storeHistory has the stores that each node has had, oldest first. Only the membership layer uses it.
type storeHistory map[string][]string

// maxStores bounds the history of one node.
const maxStores = 32

// storesHead begins the comment that holds the history in a snapshot.
var storesHead = []byte("<!--stores ")

// RecordStore makes a store the newest of a node.
func (s *State) RecordStore(node, store string) {
	list := append(slices.DeleteFunc(s.stores[node], func(old string) bool { return old == store }), store)
	if s.stores == nil {
		s.stores = storeHistory{}
	}
	s.stores[node] = list[max(0, len(list)-maxStores):]
}

// RetiredStores returns the stores of a node that another one has replaced.
func (s *State) RetiredStores(node string) []string {
	list := s.stores[node]
	return list[:max(0, len(list)-1)]
}
