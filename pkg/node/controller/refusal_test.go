package controller

import (
	"testing"
	"time"
)

// With a lost node every start needs a certificate, which takes longer than a refusal.
func TestRepeatedRefusalHoldsNoOtherStartUp(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n1", "n2", "n3")
	w.pass(2 * time.Second)
	w.crash("n3", "n1", "n2")
	w.expired["n3"] = true
	w.pass(2 * time.Second)
	w.configure("</resources>", `<primitive id="x" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="x-m">`+
		`<nvpair id="x-r" name="target-role" value="Stopped"/></meta_attributes></primitive></resources>`)
	w.pass(time.Second)
	w.nodes["n1"].releasing, w.certifyLag = "ip", 10*time.Millisecond
	w.configure(`interval="5s"`, `interval="6s"`, `value="Stopped"`, `value="Started"`)
	w.pass(time.Second)
	if !w.logged("was refused there") {
		t.Fatal("the monitor was not refused")
	}
	w.want("x", "n2")
}
