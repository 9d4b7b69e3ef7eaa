package nodecore

import (
	"reflect"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

func newState() *State { return NewState(func() {}, func() {}) }

func holding(serial uint64, hold time.Duration) publication {
	return publication{Node: "n1", Terms: exclusion.Terms{Serial: serial, Holds: map[string]time.Duration{"db": hold}}}
}

func TestLatePublicationsAreIgnored(t *testing.T) {
	expiry := func(serial uint64) publication { p := holding(serial, 0); p.Expired = true; return p }
	s := newState()
	for i, step := range []struct {
		change publication
		want   time.Duration
	}{
		{holding(2, time.Minute), time.Minute},
		{holding(1, time.Second), time.Minute},
		{expiry(1), time.Minute},
		{expiry(2), 0},
		{holding(2, time.Minute), 0},
		{holding(3, exclusion.Kept), exclusion.Kept},
	} {
		if err := s.Apply(uint64(i+1), step.change.encode()); err != nil {
			t.Fatal(err)
		}
		if got := s.Terms()["n1"].Holds["db"]; got != step.want {
			t.Errorf("step %d: the hold is %v, want %v", i, got, step.want)
		}
	}
}

// Stored snapshots of the first release have no terms.
func TestTermsAreKeptBesideTheDocument(t *testing.T) {
	s, restored := newState(), newState()
	before, digest, change := s.Snapshot(), s.Digest(), holding(1, time.Minute).encode()
	for i, err := range []error{s.Apply(1, change), restored.Restore(s.Snapshot())} {
		if err != nil {
			t.Fatalf("call %d: %v", i, err)
		}
	}
	if !reflect.DeepEqual(digest, s.Digest()) {
		t.Errorf("a publication changed the digest:\n%s", s.Snapshot())
	}
	if got := restored.Terms()["n1"].Holds["db"]; got != time.Minute {
		t.Errorf("the restored hold is %v", got)
	}
	if err := restored.Restore(before); err != nil || len(restored.Terms()) > 0 {
		t.Errorf("a snapshot without terms: %v, terms %v", err, restored.Terms())
	}
}

func FuzzState(f *testing.F) {
	seed, change := newState(), holding(1, time.Minute).encode()
	if err := seed.Apply(1, change); err != nil {
		f.Fatal(err)
	}
	f.Add(seed.Snapshot(), change)
	f.Fuzz(func(t *testing.T, snapshot, change []byte) {
		s, again := newState(), newState()
		if s.Restore(snapshot) != nil || s.Apply(2, change) != nil {
			return
		}
		if err := again.Restore(s.Snapshot()); err != nil {
			t.Fatal(err)
		}
		for node, terms := range s.Terms() {
			if got := again.Terms()[node]; !got.Same(terms) {
				t.Errorf("%s: %+v became %+v", node, terms, got)
			}
		}
	})
}
