package link

import (
	"os/exec"
	"testing"
)

func TestChildrenDoNotInheritTheSerialLine(t *testing.T) {
	inherited := func() string {
		out, err := exec.Command("ls", "/proc/self/fd").Output()
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}
	cable := newCable(t, 19200)
	before := inherited()
	port, err := openSerial(cable.Ends[0], 19200)
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	if after := inherited(); after != before {
		t.Errorf("a child has the descriptors %q, want %q", after, before)
	}
}
