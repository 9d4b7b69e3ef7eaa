package controller

import (
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestReprobeFindsALossAndKeepsAFailedStop(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.publish(exclusion.Terms{})
	w.view("n2", "n1", "n3")
	w.awaitOwners("ip", "n1")
	w.awaitStatus("n2")
	n := w.nodes["n1"]
	delete(n.running, "ip")
	n.m.Reprobe(w.now, "ip")
	w.awaitOwners("ip", "n1")

	n.fail["ip_stop_0"] = lrmcore.ErrGeneric
	w.configure(`rsc="ip" node="n1"`, `rsc="ip" node="n3"`)
	w.await("the stop fails", func() bool { return len(n.m.hist.failedStops()) > 0 })
	n.m.Reprobe(w.now, "ip")
	if len(n.m.hist.failedStops()) == 0 {
		t.Error("the failed stop is forgotten")
	}
}
