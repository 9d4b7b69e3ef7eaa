package controller

import (
	"testing"
	"time"
)

// fence-reaction (Pacemaker Explained, "Cluster-Wide Configuration"): what a node does
// that learns of its own fencing. Here only an administrator can have said so wrongly.
// A new life of its daemon stays.
func TestFenceReaction(t *testing.T) {
	for _, c := range []struct {
		value       string
		left, reset bool
	}{{"", false, false}, {"stop", true, false}, {"panic", true, true}, {"other", false, false}} {
		w := fencingWorld(t, "n1", "n2", "n3")
		w.shared = map[string]bool{"ip": true} // two owners are what the wrong word makes
		w.configure(`<nvpair id="o-s"`, `<nvpair id="o-r" name="fence-reaction" value="`+c.value+`"/><nvpair id="o-s"`)
		w.view("n2", "n3")
		if err := w.confirm("n2", "n1"); err != nil {
			t.Fatal(err)
		}
		w.expired["n1"] = true
		w.pass(time.Second)
		w.view("n2", "n1", "n3")
		w.pass(3 * time.Second)
		if n := w.nodes["n1"]; n.left != c.left || n.reset != c.reset || w.nodes["n2"].left || w.nodes["n3"].left {
			t.Errorf("%q: left %v, reset %v", c.value, n.left, n.reset)
		}
		w.crash("n1", "n2", "n3")
		w.boot("n1")
		w.view("n2", "n1", "n3")
		w.pass(3 * time.Second)
		if w.nodes["n1"].left {
			t.Errorf("%q: n1 leaves again after it was started again", c.value)
		}
	}
}
