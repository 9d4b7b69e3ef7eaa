package guard

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestKernelWatchdog(t *testing.T) {
	if os.Getenv("QUORATE_IN_VM") == "" {
		t.Skip("SKIPPED: a real watchdog is opened only in an emulated machine (make lab-vm)")
	}
	log := slog.New(slog.DiscardHandler)
	device := func(property string) string {
		return strings.TrimSpace(text("/sys/class/watchdog/watchdog0/" + property))
	}

	// No driver counts in less than seconds.
	if _, err := OpenWatchdog("/dev/watchdog", time.Second/2, log); !errors.Is(err, ErrWatchdog) || device("state") != "inactive" {
		t.Fatalf("after a refusal the device is %q: %v", device("state"), err)
	}
	w, err := OpenWatchdog("/dev/watchdog", 5*time.Minute, log)
	if err != nil {
		t.Fatal(err)
	}
	// A new timeout would count as a pet.
	if err := (dogReset{w}).Reset("a test"); err != nil || device("timeout") != "300" {
		t.Errorf("a reset leaves the timeout %s: %v", device("timeout"), err)
	}
	if err := w.CloseInOrder(); err != nil || device("state") != "inactive" {
		t.Errorf("after an orderly close the device is %q: %v", device("state"), err)
	}
}

// The monotonic clock of ppoll stands still in a suspend; a timer on the boot clock does not.
func TestGuardSleepsByTheBootClock(t *testing.T) {
	run := t.TempDir()
	g := startTest(t, Options{RunDir: run})
	waitFor(t, "a guard that looks", func() bool { return lockHolder(run) != 0 && g.State.silence() < time.Second })
	waitFor(t, "an armed timer on the boot clock", func() bool {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fdinfo/*", lockHolder(run)))
		return slices.ContainsFunc(files, func(file string) bool {
			info := text(file)
			return strings.Contains(info, fmt.Sprintf("clockid: %d\n", unix.CLOCK_BOOTTIME)) && !strings.Contains(info, "it_value: (0, 0)")
		})
	})
}
