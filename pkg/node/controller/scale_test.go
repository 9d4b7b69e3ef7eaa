package controller

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// largeWorld runs n more resources, with n2 as the DC.
func largeWorld(t *testing.T, n int) (w *world, ids []string) {
	w = newWorld(t, "n1", "n2", "n3")
	conf := w.config.First("configuration")
	resources := conf.First("resources")
	for i := range n {
		ids = append(ids, fmt.Sprint("d", i))
		resources = resources.WithChild(cib.New("primitive", "id", ids[i], "class", "ocf", "provider", "quorate", "type", "Dummy"))
	}
	w.config = w.config.WithReplaced(conf, conf.WithReplaced(conf.First("resources"), resources))
	for _, node := range w.nodes {
		node.m.Configuration(w.now, w.config)
	}
	w.view("n2", "n1", "n3")
	w.wantSameStatus()
	return w, ids
}

func (w *world) wantSameStatus() {
	w.t.Helper()
	w.pass(5 * time.Second)
	for name, n := range w.nodes {
		if !cib.Equal(n.m.Document(), w.nodes["n2"].m.Document()) {
			w.t.Fatalf("%s shows another status than the DC", name)
		}
	}
}

func TestUnusedAttributeIsCheap(t *testing.T) {
	w, _ := largeWorld(t, 50)
	runs, size := w.nodes["n2"].m.peSerial, 0
	w.hold = func(_ string, e Send) bool { size += len(e.Payload()); return false }
	w.nodes["n1"].m.Attribute(w.now, "load", ptr("1"))
	w.wantSameStatus()
	if runs = w.nodes["n2"].m.peSerial - runs; runs > 0 || size > 3000 {
		t.Errorf("%d runs of the policy engine, %d bytes", runs, size)
	}
}

func TestLostDeltaIsRepaired(t *testing.T) {
	w, ids := largeWorld(t, 5)
	w.hold = func(_ string, e Send) bool { return e.To == "n3" && e.msg.Kind == msgStatus }
	w.nodes["n1"].m.CleanupAll(w.now, ids, "", "")
	w.pass(time.Second)
	w.hold = nil
	w.nodes["n1"].m.Attribute(w.now, "load", ptr("1"))
	w.wantSameStatus()
}

// slowRefresh begins a refresh whose probes take four seconds in all.
func slowRefresh(w *world, ids []string) {
	for i, id := range ids {
		for _, n := range w.nodes {
			n.slow[id+"_monitor_0"] = 4 * time.Second * time.Duration(i+1) / time.Duration(len(ids))
		}
	}
	for chunk := range slices.Chunk(ids, refreshLeast) {
		w.nodes["n1"].m.CleanupAll(w.now, chunk, "", "")
		w.pass(50 * time.Millisecond)
	}
}

func TestRefreshDecidesTwice(t *testing.T) {
	w, ids := largeWorld(t, refreshLeast+10)
	dc := w.nodes["n2"].m
	runs, starts := dc.peSerial, len(w.starts)
	if slowRefresh(w, ids); dc.State() == Idle {
		t.Error("the DC is idle before the probes")
	}
	w.pass(2 * time.Second)
	w.wantSameStatus()
	if dc.peSerial-runs != 2 || len(w.starts) != starts || dc.State() != Idle {
		t.Errorf("%d runs of the policy engine, starts %v, state %s", dc.peSerial-runs, w.starts[starts:], dc.State())
	}
}

func TestRecoveryDoesNotWaitForARefresh(t *testing.T) {
	w, ids := largeWorld(t, refreshLeast)
	slowRefresh(w, ids)
	w.pass(time.Second)
	delete(w.nodes["n1"].running, "ip")
	w.repeatMonitor("n1", "ip")
	w.pass(1500 * time.Millisecond)
	w.want("ip", "n1")
}

func TestResourceListDiff(t *testing.T) {
	ids := []string{"a", "b", "c"}
	var lists [][]*cib.Element
	for bits := range 1 << len(ids) {
		var list []*cib.Element
		for i, id := range ids {
			if bits>>i&1 == 1 {
				list = append(list, cib.New("lrm_resource", "id", id))
			}
		}
		lists = append(lists, list, list[len(list)/2:])
	}
	for _, was := range lists {
		for _, is := range lists {
			changed, removed := diffResources(was, is)
			changes := map[string]*cib.Element{}
			for _, e := range changed {
				changes[e.ID()] = e
			}
			for _, id := range removed {
				changes[id] = nil
			}
			if got := patchResources(was, changes); !slices.Equal(got, is) {
				t.Fatalf("from %v to %v gives %v", was, is, got)
			}
		}
	}
}
