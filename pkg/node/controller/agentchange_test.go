package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// The results and failures of a misspelt agent do not hold back the corrected one.
func TestCorrectedAgentStarts(t *testing.T) {
	for _, failing := range []string{"x_monitor_0", "x_start_0"} {
		w := newWorld(t, "n1", "n2", "n3")
		w.view("n1", "n2", "n3")
		for _, n := range w.nodes {
			n.fail[failing] = lrmcore.ErrInstalled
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

// The script "shared" passes from the resource first on n1 to the resource second on n3.
func TestReassignedAgentWaitsForItsFormerOwner(t *testing.T) {
	for _, owner := range []string{"stops slowly", "is unmanaged", "is lost", "is lost and forgotten"} {
		for _, between := range []time.Duration{0, 3 * time.Second} {
			w := newWorld(t, "n1", "n2", "n3")
			var terms exclusion.Terms
			w.beforeEdit = func() { w.publish(terms) }
			w.publish(terms)
			w.view("n2", "n1", "n3")
			w.configure(`</resources>`, `<primitive id="first" class="lsb" type="shared"><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="yes"/></meta_attributes></primitive>`+
				`<primitive id="second" class="lsb" type="old"/></resources>`,
				`</constraints>`, `<rsc_location id="f" rsc="first" node="n1" score="200"/><rsc_location id="s" rsc="second" node="n3" score="200"/></constraints>`)
			w.awaitOwners("first", "n1")
			w.awaitOwners("second", "n3")
			w.awaitStatus("n2")
			switch owner {
			case "stops slowly":
				w.nodes["n1"].slow["first_stop_0"] = 15 * time.Second
			case "is unmanaged":
				w.configure(`value="yes"`, `value="no"`)
			default:
				terms = exclusion.Terms{Holds: map[string]time.Duration{"first": exclusion.Unbounded}}
				w.publish(terms)
				w.crash("n1", "n2", "n3")
				w.expired["n1"] = true
			}
			if m := w.nodes["n2"].m; owner == "is lost and forgotten" {
				m.dc.nodes["n1"].last, m.dc.nodes["n1"].unreleased = nil, nil
				m.addHeld(m.dc.nodes["n1"])
			}
			if between == 0 {
				w.configure(`"shared"`, `"new"`, `"old"`, `"shared"`)
			} else {
				w.configure(`"shared"`, `"new"`)
				w.pass(between)
				w.configure(`"old"`, `"shared"`)
			}
			w.pass(10 * time.Second)
			inherited := func() bool { return w.nodes["n3"].ops["second_start_0"].Type == "shared" }
			if inherited() {
				t.Errorf("the owner %s, edits %v apart: the script runs twice", owner, between)
			}
			if owner == "stops slowly" {
				w.await("second has the script", inherited)
			}
		}
	}
}
