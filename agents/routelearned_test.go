package agents

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// Allocations stand in for time: reading a route takes several.
func TestRouteDoesNotReadLearnedRoutes(t *testing.T) {
	const learned = 20000
	routedPair(t)
	var batch strings.Builder
	for i := range learned {
		fmt.Fprintf(&batch, "route add 11.%d.%d.0/24 dev qagent-a proto 186\n", i/256, i%256)
	}
	load := exec.Command("ip", "-batch", "-")
	load.Stdin = strings.NewReader(batch.String())
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	r := newResource(t, "Route", "r", t.TempDir(), "destination=10.1.0.0/16;device=qagent-a")
	if n := testing.AllocsPerRun(1, func() { r.do(wholeLife...) }); n > learned {
		t.Errorf("%.0f allocations beside %d routes", n, learned)
	}
}
