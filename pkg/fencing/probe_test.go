package fencing

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestProbeLeavesPowerAlone(t *testing.T) {
	if _, err := NewCall("fence_dummy", "status", nil); err != nil {
		t.Skip("SKIPPED: fence-agents is not installed")
	}
	file := filepath.Join(t.TempDir(), "power")
	for state, want := range map[string]error{"on": nil, "off": ErrPoweredOff} {
		if err := os.WriteFile(file, []byte(state), 0o600); err != nil {
			t.Fatal(err)
		}
		// Old configurations carry action=reboot.
		params := map[string]string{"status_file": file, "action": "reboot"}
		err := Probe(t.Context(), &Order{Target: "a", Port: "a", Device: "d", Agent: "fence_dummy", Check: "none", Params: params, Timeout: time.Minute})
		if after, _ := os.ReadFile(file); !errors.Is(err, want) || string(after) != state {
			t.Errorf("power %s: %v, want %v; afterwards it is %s", state, err, want, after)
		}
	}
}
