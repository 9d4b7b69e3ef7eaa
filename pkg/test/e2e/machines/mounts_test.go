package machines

import (
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// mountLine is what the kernel says when it mounts or has unmounted a file system on DRBD or LVM.
var mountLine = regexp.MustCompile(`EXT4-fs \((?:drbd|dm-)\d+\): (mounted|unmounting) filesystem`)

// mountWatch follows from outside whether a machine has the mirrored file system mounted.
type mountWatch struct {
	m       *vm.Machine
	lines   int
	resets  int
	size    int64
	mounted bool
}

func (w *mountWatch) look() bool {
	resets := len(slices.DeleteFunc(w.m.Events(), func(e vm.Event) bool { return !endsRun(e) }))
	if info, err := os.Stat(w.m.Console()); err == nil && info.Size() != w.size {
		console, _ := os.ReadFile(w.m.Console())
		if lines := mountLine.FindAllSubmatch(console, -1); len(lines) > w.lines {
			w.lines, w.mounted = len(lines), string(lines[len(lines)-1][1]) == "mounted"
		}
		w.size = info.Size()
	}
	if resets > w.resets {
		w.resets, w.mounted = resets, false
	}
	return w.mounted
}

// watchMounts fails the test if both servers ever have the file system mounted. The function that
// it returns ends the watch.
func (s *storage) watchMounts() (stop func()) {
	one, two := &mountWatch{m: s.machines[servers[0]]}, &mountWatch{m: s.machines[servers[1]]}
	end, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for {
			a, b := one.look(), two.look()
			if a && b && one.look() {
				s.t.Error("the file system is mounted on both servers")
				return
			}
			select {
			case <-end:
				if !a && !b && !s.t.Failed() {
					s.t.Error("the consoles show no mount, so they cannot show a second one either")
				}
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}()
	return func() { close(end); <-ended }
}
