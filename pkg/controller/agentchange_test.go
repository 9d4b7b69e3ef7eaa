package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm"
)

// The results and failures of a misspelt agent do not hold back the corrected one.
func TestCorrectedAgentStarts(t *testing.T) {
	for _, failing := range []string{"x_monitor_0", "x_start_0"} {
		w := newWorld(t, "n1", "n2", "n3")
		w.view("n1", "n2", "n3")
		for _, n := range w.nodes {
			n.fail[failing] = lrm.ErrInstalled
		}
		w.configure(`</resources>`, `<primitive id="x" class="lsb" type="typo"/></resources>`,
			`</constraints>`, `<rsc_location id="x-n2" rsc="x" node="n2" score="10"/></constraints>`)
		w.pass(time.Second)
		w.want("x", "")
		for _, n := range w.nodes {
			clear(n.fail)
		}
		w.configure(`type="typo"`, `type="x"`)
		w.pass(time.Second)
		w.want("x", "n2")
	}
}
