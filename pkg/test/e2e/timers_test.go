package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// A node that does not run for about half a deadtime loses its lease, so tests that share
// the machine cannot have short timers. A lost node costs a test one deadtime.
const (
	// usualDeadtime is that of hacf.
	usualDeadtime = 3 * time.Second
	// noLossDeadtime is for tests that lose no node.
	noLossDeadtime = 5 * time.Second
)

// timedPrefix begins the name of a test with a deadtime below the usual one. Such a test does not
// call t.Parallel, and the Makefile runs it while nothing else runs.
const timedPrefix = "TestTimed"

var timerLines = regexp.MustCompile(`(?m)^(warntime|deadtime|initdead) .*\n`)

// withDeadtime returns an ha.cf with another deadtime, and the timers that follow from it.
func withDeadtime(conf string, d time.Duration) string {
	return timerLines.ReplaceAllString(conf, "") +
		fmt.Sprintf("deadtime %dms\ninitdead %dms\n", d.Milliseconds(), (d+time.Second).Milliseconds())
}

// deadtime changes the ha.cf of all members, before their daemons start.
func (c *cluster) deadtime(d time.Duration) *cluster {
	c.t.Helper()
	if d < usualDeadtime && !strings.HasPrefix(c.t.Name(), timedPrefix) {
		c.t.Fatalf("a deadtime of %v fails beside other tests: begin the name of this one with %s", d, timedPrefix)
	}
	for _, name := range c.members() {
		c.write(name, "/etc/ha.d/ha.cf", withDeadtime(c.diskFile(name, "/etc/ha.d/ha.cf"), d), 0o600)
	}
	return c
}
