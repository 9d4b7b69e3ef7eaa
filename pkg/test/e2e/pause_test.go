package e2e

import (
	"strings"
	"syscall"
	"testing"
)

// A daemon that stood still says so afterwards, but only where the pause is too long for the timers.
func TestLongPauseIsReported(t *testing.T) {
	t.Parallel()
	const paused, other = "litsha22", "litsha21"
	c := newCluster(t)
	c.form()
	c.ok(other, "quorate", "fence", "disable")
	c.signal(paused, syscall.SIGSTOP)
	c.says(other, []string{"crm_mon", "-1"}, "OFFLINE: [ "+paused)
	c.signal(paused, syscall.SIGCONT)
	c.says(paused, []string{"quorate", "timing"}, "Warning: this machine did not run for", "of more than 1.575s")
	c.says(other, []string{"quorate", "doctor"}, paused+" did not run for", "or set deadtime to")
	if out := c.ok(paused, "quorate", "timing", "--keepalive", "1s", "--deadtime", "10m", "--measure", "10ms"); strings.Contains(out, "did not run") || !strings.Contains(out, "longest pause of this machine in 10ms") {
		t.Errorf("want a measurement and no warning:\n%s", out)
	}
}
