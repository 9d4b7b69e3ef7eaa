package nodecore

import (
	"bytes"
	"maps"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func addition(id string) []byte {
	return cib.EncodeOp(cib.Op{Verb: cib.VerbCreate, Scope: "resources", XML: cib.New("primitive", "id", id, "class", "lsb", "type", id)})
}

func TestEpochsOutlastRestartsAndUpgrades(t *testing.T) {
	must := func(errs ...error) {
		t.Helper()
		for _, err := range errs {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	want := func(what string, s *State, since map[string]exclusion.Epoch) {
		t.Helper()
		if got := s.Epochs(); !maps.Equal(got.Since, since) || got.Root() != s.Root() {
			t.Errorf("%s: the epochs are %v, want %v", what, got.Since, since)
		}
	}
	old := NewReplica(func() {}) // version 0.3.0 writes no epochs
	must(old.Apply(1, addition("a")))

	s := newState()
	s.Loading(true)
	must(s.Restore(old.Snapshot()), s.Apply(2, addition("b")), s.Apply(3, addition("c")))
	s.Loading(false)
	want("upgraded", s, map[string]exclusion.Epoch{"b": 1, "c": 2})

	s.RecordStore("n1", "disk")
	must(s.Apply(4, holding(1, time.Minute).encode()))
	restarted := newState()
	must(restarted.Restore(s.Snapshot()), restarted.Apply(5, addition("d")))
	want("restarted", restarted, map[string]exclusion.Epoch{"b": 1, "c": 2, "d": 3})

	// This is how version 0.3.0 reads a snapshot.
	terms, rest, err := cutTrailer[map[string]exclusion.Terms](restarted.Snapshot(), trailerHead)
	stores, _, err2 := cutTrailer[storeHistory](rest, storesHead)
	must(err, err2, old.Restore(restarted.Snapshot()))
	if len(terms) != 1 || len(stores.Stores) != 1 || old.Digest() != restarted.Digest() || bytes.Contains(old.Snapshot(), []byte("epochs")) {
		t.Errorf("version 0.3.0 reads %v, %v and\n%s", terms, stores, old.Snapshot())
	}

	must(old.Apply(6, addition("e")), s.Restore(old.Snapshot()))
	want("caught up with a DC of version 0.3.0", s, map[string]exclusion.Epoch{"b": 1, "c": 2, "d": 3, "e": 3})
}
