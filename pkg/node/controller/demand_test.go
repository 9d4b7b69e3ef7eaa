package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// A reboot would switch on a machine that the administrator was told to keep off.
func TestNodeDeclaredGoneIsNotRebooted(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = func(string, *fencing.Order) error { return nil }
	w.nodes["n3"].up = false
	w.crash("n1", "n2")
	delete(w.nodes, "n1")
	delete(w.nodes, "n3")
	w.number = 1_000_000_002
	w.view("n2")
	w.pass(time.Minute)
	for _, gone := range []string{"n1", "n3"} {
		if err := w.confirm("n2", gone); err != nil {
			t.Fatal(err)
		}
	}
	if w.awaitOwners("ip", "n2"); len(w.strikes) > 0 {
		t.Errorf("devices were called: %v", w.strikes)
	}
}
