package vm

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

// TestCable: what one machine writes to its serial port comes out of the other's whole,
// at the pace of the line.
func TestCable(t *testing.T) {
	c, err := lab.NewSerial(19200)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	a := boot(t, Spec{Name: "a", Serial: []string{c.Ends[0]}})
	b := boot(t, Spec{Name: "b", Serial: []string{c.Ends[1]}})
	ctx := patience(t)
	for _, m := range []*Machine{a, b} {
		if r, err := m.Exec(ctx, "stty", "-F", "/dev/ttyS0", "19200", "raw", "-echo"); err != nil || r.Code != 0 {
			t.Fatalf("%+v %v", r, err)
		}
	}
	var text strings.Builder
	for i := range 400 {
		fmt.Fprintf(&text, "line %d of the text\n", i)
	}
	if err := a.Write(ctx, "/tmp/text", []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	// Of BusyBox's cat the last piece often does not come out while it waits for more.
	p, err := b.Start("dd", "if=/dev/ttyS0", "bs=4096")
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	// The port stays open, as a daemon has it: closing it drops what its FIFO still holds.
	if _, err := a.Start("sh", "-c", "(cat /tmp/text; sleep 300) >/dev/ttyS0"); err != nil {
		t.Fatal(err)
	}
	var got []byte
	for end := began.Add(40 * time.Second); len(got) < text.Len() && time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		got, _ = os.ReadFile(p.Log)
	}
	took := time.Since(began)
	if string(got) != text.String() {
		t.Errorf("%d bytes of %d came:\n%s", len(got), text.Len(), got)
	}
	if least := time.Duration(text.Len()) * time.Second / 1920 * 9 / 10; took < least {
		t.Errorf("%d bytes took %v, a line of 19200 baud %v", text.Len(), took, least)
	}
}
