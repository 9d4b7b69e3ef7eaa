package nodecore

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/member"
)

func TestRetiredStoresAreInSnapshots(t *testing.T) {
	s, restored, old := newState(), newState(), member.NewReplica(func() {})
	before := s.Snapshot()
	for _, store := range []string{"first", "second", "second", "third"} {
		s.RecordStore("n1", store)
	}
	for range 2 { // without terms, and with them
		if err := restored.Restore(s.Snapshot()); err != nil {
			t.Fatal(err)
		}
		if got := restored.RetiredStores("n1"); !slices.Equal(got, []string{"first", "second"}) || len(restored.Terms()) != len(s.Terms()) {
			t.Errorf("retired %v, terms %v", got, restored.Terms())
		}
		if err := old.Restore(s.Snapshot()); err != nil || old.Digest() != s.Digest() {
			t.Errorf("an older version reads the snapshot differently: %v", err)
		}
		if err := s.Apply(1, holding(1, time.Minute).encode()); err != nil {
			t.Fatal(err)
		}
	}
	if err := restored.Restore(before); err != nil || len(restored.RetiredStores("n1")) > 0 {
		t.Errorf("a snapshot without stores: %v, retired %v", err, restored.RetiredStores("n1"))
	}
}
