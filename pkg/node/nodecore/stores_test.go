package nodecore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/controller"
)

func TestRetiredStoresAreInSnapshots(t *testing.T) {
	s, restored, old := newState(), newState(), NewReplica(func() {})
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

func backup(t *testing.T, epoch int) *cib.Element {
	t.Helper()
	root, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="%d" num_updates="0"><configuration><crm_config/><nodes/>
<resources><primitive id="db" class="ocf" provider="test" type="db"/></resources><constraints/></configuration><status/></cib>`, epoch), "backup")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestOwnEditsOfARestoredHalfDoNotRank(t *testing.T) {
	apply := func(s *State, op cib.Op) {
		t.Helper()
		if err := s.Apply(1, Sign(op, time.Time{}, "n2")); err != nil {
			t.Fatal(err)
		}
	}
	addNode := func(name string) cib.Op { return AddNode(controller.AddNode{Name: name, ID: name}) }
	empty, restored, live := newState(), newState(), newState()
	for _, s := range []*State{empty, restored} {
		s.RecordStore("n1", "")
		apply(s, addNode("n2"))
	}
	_, op := Import(controller.Import{Root: backup(t, 5)}, restored.Root())
	apply(restored, op)
	apply(restored, addNode("n1"))
	if err := errors.Join(live.Restore(cib.PrintCompact(backup(t, 6))), restored.Restore(restored.Snapshot())); err != nil {
		t.Fatal(err)
	}
	if bytes.Compare(empty.Rank(), restored.Rank()) >= 0 || bytes.Compare(restored.Rank(), live.Rank()) >= 0 {
		t.Errorf("ranks: empty %x, restored %x, live %x", empty.Rank(), restored.Rank(), live.Rank())
	}
	fromFile := newState()
	fromFile.RecordStore("n1", "")
	_, op = Import(controller.Import{Root: backup(t, 1)}, fromFile.Root())
	if apply(fromFile, op); bytes.Compare(empty.Rank(), fromFile.Rank()) >= 0 {
		t.Errorf("ranks: empty %x, first version %x", empty.Rank(), fromFile.Rank())
	}
	for _, name := range []string{"n3", "n4"} {
		op := addNode(name)
		op.Client = "cibadmin"
		apply(restored, op)
	}
	if bytes.Compare(restored.Rank(), live.Rank()) <= 0 {
		t.Errorf("after two edits by hand: restored %x, live %x", restored.Rank(), live.Rank())
	}
}
