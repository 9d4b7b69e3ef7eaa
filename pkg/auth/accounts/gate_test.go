package accounts

import (
	"errors"
	"testing"
)

// TestGate: a crowd of guessers is turned away without a look at their passwords, and
// the gate is open again after it.
func TestGate(t *testing.T) {
	g := &Gate{Dir: t.TempDir()}
	if err := Set(g.Dir, "joe", "secret"); err != nil {
		t.Fatal(err)
	}
	g.waiting.Store(queue)
	if err := g.Check("joe", "secret"); !errors.Is(err, ErrBusy) {
		t.Errorf("behind a crowd: %v", err)
	}
	g.waiting.Store(0)
	if err := g.Check("joe", "secret"); err != nil {
		t.Error(err)
	}
}
