package realtime

import (
	"errors"
	"os/exec"
	"testing"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

func TestOutputIsBounded(t *testing.T) {
	flood := func() *exec.Cmd { return exec.Command("head", "-c", "5000000", "/dev/zero") }
	if out, err := CombinedOutput(flood()); len(out) != 1<<20 || err != nil {
		t.Errorf("%d bytes, %v", len(out), err)
	}
	if out, _, err := Output(flood()); len(out) != 1<<20 || !errors.Is(err, bounded.ErrTooLarge) {
		t.Errorf("%d bytes, %v", len(out), err)
	}
}
