package controller

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// fencingWorld is a cluster that fences, by a device that reaches none of its nodes. The
// resource ip is on n1.
func fencingWorld(t *testing.T, names ...string) *world { return deviceWorld(t, "nobody", names...) }

// deviceWorld is one whose device reaches the nodes of a list.
func deviceWorld(t *testing.T, hosts string, names ...string) *world {
	w := newWorld(t, names...)
	w.configure(`name="stonith-enabled" value="false"`, `name="stonith-enabled" value="true"`,
		`</resources>`, `<primitive id="fence" class="stonith" type="fence_x"><instance_attributes id="fence-p"><nvpair id="fence-h" name="pcmk_host_list" value="`+hosts+`"/></instance_attributes></primitive></resources>`)
	if len(names) == 2 {
		w.configure(`<node id="3" uname="n3"/>`, ``)
		w.quorum, w.apart = true, true
	}
	order := []string{"n2", "n1", "n3"}[:len(names)]
	w.view(order...)
	w.pass(2 * time.Second)
	w.want("ip", "n1")
	return w
}

// crash takes a node out; the others form a view.
func (w *world) crash(name string, members ...string) {
	w.nodes[name].up = false
	w.nodes[name].running = map[string]bool{}
	delete(w.expired, name)
	w.view(members...)
}

func (w *world) confirm(dc, node string) error {
	err := w.nodes[dc].m.ConfirmDown(w.now, node, "stonith_admin.7", dc)
	w.settle()
	return err
}

// waiting returns what a node says of the fencing of another that is pending.
func (w *world) waiting(at, node string) string {
	for _, e := range w.nodes[at].m.Fencing() {
		if e.Status == fencing.Pending && e.Target == node {
			return e.Reason
		}
	}
	return ""
}

// Where a lost node may have a quorum of its own, its silence proves nothing: its
// resources wait for the word of an administrator, and for nothing else.
func TestPairWaitsForConfirmation(t *testing.T) {
	w := fencingWorld(t, "n1", "n2")
	w.crash("n1", "n2")
	w.expired["n1"] = true // nobody here has confirmed it for a takeover time
	w.pass(time.Minute)
	w.want("ip", "")
	if why := w.waiting("n2", "n1"); !strings.Contains(why, "stonith_admin --confirm n1") {
		t.Fatalf("what is waited for: %q", why)
	}
	if err := w.confirm("n2", "n1"); err != nil {
		t.Fatal(err)
	}
	w.pass(200 * time.Millisecond)
	w.want("ip", "n2")
	if e := w.nodes["n2"].m.Fencing(); len(e) != 1 || e[0] != (fencing.Event{Target: "n1", Action: "off", Status: fencing.Success, Delegate: fencing.Human, Client: "stonith_admin.7", Origin: "n2", Completed: e[0].Completed}) {
		t.Errorf("history %+v", e)
	}
	// It comes back and dies again: the word was for the first death.
	w.boot("n1")
	w.view("n2", "n1")
	w.pass(2 * time.Second)
	w.want("ip", "n1")
	w.crash("n1", "n2")
	w.expired["n1"] = true
	w.pass(10 * time.Second)
	w.want("ip", "")
	if w.waiting("n2", "n1") == "" {
		t.Error("the second death is not fenced")
	}
}

// A node that leaves in order need not be fenced, also when it was the DC and the
// views between say that the membership is changing.
func TestOrderlyLeaveIsNoDeath(t *testing.T) {
	w := fencingWorld(t, "n1", "n2")
	w.nodes["n2"].m.Shutdown(w.now)
	w.pass(time.Second)
	if !w.nodes["n2"].left {
		t.Fatalf("n2 may not leave\n%s", strings.Join(w.log, "\n"))
	}
	w.crash("n2", "n1")
	w.expired["n2"] = true
	w.configure(`node="n1" score="200"`, `node="n1" score="100"`)
	w.pass(5 * time.Second)
	if e := w.nodes["n1"].m.Fencing(); len(e) != 0 {
		t.Errorf("a node that left in order is fenced: %+v", e)
	}
}

// With a majority the lease is proof enough. The word of an administrator is taken,
// starts nothing before the lease is over, and is known to the next DC.
func TestConfirmationOutlivesTheDC(t *testing.T) {
	w := fencingWorld(t, "n1", "n2", "n3")
	w.crash("n1", "n2", "n3")
	w.pass(time.Second)
	w.want("ip", "") // the lease of n1 lasts
	if err := w.confirm("n2", "n1"); err != nil {
		t.Fatal(err)
	}
	w.pass(time.Second)
	w.want("ip", "") // as it would be a second owner, were the word wrong
	w.view("n3", "n2")
	w.expired["n1"] = true
	w.pass(5 * time.Second)
	if w.owners("ip") == "" {
		t.Fatalf("not taken over\n%s", strings.Join(w.log, "\n"))
	}
	for _, n := range []string{"n2", "n3"} {
		if e := w.nodes[n].m.Fencing(); len(e) != 1 || e[0].Delegate != fencing.Human {
			t.Errorf("history on %s after a change of DC: %+v", n, e)
		}
	}
}

// The lease is recorded as what it is, once.
func TestFencingByLeaseIsRecorded(t *testing.T) {
	w := fencingWorld(t, "n1", "n2", "n3")
	w.crash("n1", "n2", "n3")
	w.pass(time.Second)
	if why := w.waiting("n3", "n1"); !strings.Contains(why, "lease") {
		t.Errorf("n3 does not know what is waited for: %q", why)
	}
	w.expired["n1"] = true
	w.pass(time.Second)
	w.view("n3", "n2")
	w.pass(time.Second)
	e := w.nodes["n2"].m.Fencing()
	if len(e) != 1 || e[0].Delegate != fencing.Lease || e[0].Action != "reboot" || e[0].Status != fencing.Success {
		t.Errorf("history %+v", e)
	}
}

func TestConfirmationIsRefused(t *testing.T) {
	w := fencingWorld(t, "n1", "n2", "n3")
	for _, c := range []struct {
		dc, node string
		want     error
	}{{"n2", "n1", ErrMember}, {"n2", "n9", ErrNoNode}, {"n1", "n3", ErrNotDC}} {
		if err := w.confirm(c.dc, c.node); !errors.Is(err, c.want) {
			t.Errorf("%s says of %s: %v, want %v", c.dc, c.node, err, c.want)
		}
	}
	if e := w.nodes["n2"].m.Fencing(); len(e) != 0 {
		t.Errorf("a refused word is recorded: %+v", e)
	}
}

// A node that was confirmed to be down and was not: that is said and recorded, and
// what runs twice is mended.
func TestWrongConfirmationIsSaid(t *testing.T) {
	w := fencingWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"ip": true} // two owners are what the wrong word makes
	w.view("n2", "n3")                     // n1 is cut off, and runs ip
	if err := w.confirm("n2", "n1"); err != nil {
		t.Fatal(err)
	}
	w.expired["n1"] = true
	w.pass(200 * time.Millisecond)
	w.view("n2", "n1", "n3")
	w.pass(3 * time.Second)
	if !w.logged("it was not: the same life of its daemon is back") {
		t.Error("not said")
	}
	if e := w.nodes["n3"].m.Fencing(); len(e) == 0 || e[len(e)-1].Status != fencing.Failed {
		t.Errorf("history %+v", e)
	}
	if o := w.owners("ip"); strings.Contains(o, " ") || o == "" {
		t.Errorf("ip runs on %q", o)
	}
}
