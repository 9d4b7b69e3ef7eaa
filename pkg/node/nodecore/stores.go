package nodecore

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// storeHistory tells where a state comes from. It is never modified.
type storeHistory struct {
	// Stores are those that each node has had, oldest first. "" stands for the unknown
	// store of a node that was missing when the cluster was founded.
	Stores map[string][]string `json:"stores"`
	// OwnEdits is by how much the cluster itself has raised the epoch while such a node was missing.
	OwnEdits int `json:"own_edits,omitempty"`
}

// maxStores bounds the history of one node.
const maxStores = 32

// storesHead begins the comment that holds the history in a snapshot.
var storesHead = []byte("<!--stores ")

func (s *State) history() storeHistory { return *s.stores.Load() }

// RecordStore makes a store the newest of a node.
func (s *State) RecordStore(node, store string) {
	next := storeHistory{map[string][]string{}, s.history().OwnEdits}
	maps.Copy(next.Stores, s.history().Stores)
	list := append(slices.DeleteFunc(slices.Clone(next.Stores[node]), func(old string) bool { return old == store || old == "" }), store)
	next.Stores[node] = list[max(0, len(list)-maxStores):]
	s.stores.Store(&next)
}

// RetiredStores returns the stores of a node that another one has replaced.
func (s *State) RetiredStores(node string) []string {
	list := s.history().Stores[node]
	return list[:max(0, len(list)-1)]
}

// missedFounding reports whether a node was missing when the cluster was founded, and has not joined since.
func (s *State) missedFounding(node string) bool {
	return slices.Contains(s.history().Stores[node], "")
}

func (s *State) anyMissedFounding() bool {
	for node := range s.history().Stores {
		if s.missedFounding(node) {
			return true
		}
	}
	return false
}

// countOwnEdit follows a change of the configuration.
func (s *State) countOwnEdit(before *cib.Element) {
	if !s.anyMissedFounding() {
		return
	}
	after, next := s.Root(), s.history()
	rise := cib.VersionOf(after).Epoch - cib.VersionOf(before).Epoch
	if after.Get("update-client") != "crmd" || rise <= 0 {
		return
	}
	if next.OwnEdits++; !exclusion.HasResources(before) && exclusion.HasResources(after) {
		next.OwnEdits = min(1, rise-1) // an import keeps its own epoch, but always outranks an empty configuration
	}
	s.stores.Store(&next)
}

// configurationRank orders versions. Half of a pair that is restored from a backup raises the epoch
// just by starting, which must not outrank what the other half has been given since that backup.
func (s *State) configurationRank() []byte {
	if !s.anyMissedFounding() {
		return s.Replica.Rank()
	}
	v, own := cib.VersionOf(s.Root()), s.history().OwnEdits
	var rank []byte
	for _, n := range []int{v.AdminEpoch, max(0, v.Epoch-own), own} { // of equal configurations, the one with more node entries and the like
		rank = binary.BigEndian.AppendUint64(rank, uint64(n))
	}
	return rank
}

// Empty implements [agree.Keeper]: a configuration is worth keeping if it has resources.
func (s *State) Empty(snapshot []byte) bool {
	root, err := cib.Parse(snapshot, "replicated configuration")
	return err == nil && !exclusion.HasResources(root)
}
