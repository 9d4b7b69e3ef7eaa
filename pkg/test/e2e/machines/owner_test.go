package machines

import (
	"fmt"
	"maps"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

// TestOwnerFails: whatever happens to the director with the address, another one takes
// over, and the address comes home when it is over.
func TestOwnerFails(t *testing.T) {
	f := newFarm(t)
	f.begin()
	all, m := slices.Sorted(maps.Keys(realServers)), f.machines["litsha21"]
	wire, err := f.nodes["litrout71"].NewWire("eth0", floating, 50*time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	defer wire.Stop()
	for _, x := range []struct {
		what        string
		begin, over func() error
	}{
		{"the machine is frozen", m.Freeze, m.Thaw},
		{"its cables are cut", func() error { return m.Cut() }, func() error { return m.Mend() }},
		{"its daemon is killed", func() error { return f.daemons["litsha21"].Signal(syscall.SIGKILL) }, func() error { f.start("litsha21"); return nil }},
		{"its daemon is stopped", func() error { return f.daemons["litsha21"].Signal(syscall.SIGSTOP) }, func() error { f.start("litsha21"); return nil }},
		{"it loses its power", m.Kill, func() error { f.returns("litsha21"); return nil }},
	} {
		f.step(x.what, func() {
			f.answered(all...)
			began := time.Now()
			if err := x.begin(); err != nil {
				t.Fatal(err)
			}
			var first lab.Answer
			var outage time.Duration
			f.until("a page by way of another director", func() (bool, string) {
				// Where only the daemon fails, pages come until the guard takes the address away.
				outage = f.outage(began)
				got := wire.Answers(began, began.Add(outage))
				i := slices.IndexFunc(got, func(a lab.Answer) bool { return a.ARP && a.MAC != lab.MAC("litsha21", "eth0").String() })
				if i >= 0 {
					first = got[i]
				}
				return i >= 0, fmt.Sprint(got)
			})
			t.Logf("%s: another director answers after %v, requests succeed again after %v (deadtime %v)", x.what,
				first.At.Sub(began).Round(10*time.Millisecond), outage, f.deadtime)
			<-time.After(time.Until(began.Add(f.deadtime * 3 / 2)))
			if err := x.over(); err != nil {
				t.Fatal(err)
			}
			moved := time.Now()
			f.home()
			// Packets that a director passes on have the address as their source, too.
			other := false
			for _, a := range wire.Answers(began, moved) {
				mine := a.MAC == lab.MAC("litsha21", "eth0").String()
				if a.ARP && mine && other {
					t.Errorf("%s: litsha21 answers for the address although another director has it", x.what)
					break
				}
				other = other || a.ARP && !mine
			}
		})
	}
}
