package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestLeavingDCHandsOverItsStatus(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<nvpair id="o-s"`, `<nvpair id="o-l" name="shutdown-lock" value="true"/><nvpair id="o-s"`)
	w.view("n1", "n2", "n3")
	w.pass(time.Second)
	dc := w.nodes["n1"].m
	dc.dc.pause = time.Hour // as after a large status
	dc.Shutdown(w.now)
	w.pass(time.Second)
	for _, name := range []string{"n2", "n3"} {
		if dc.HandOver(w.now) {
			t.Fatalf("the DC leaves before %s knows that its stops are done", name)
		}
		w.settle()
		w.nodes[name].m.Exclusion(&exclusion.Rules{}, map[string]exclusion.Terms{"n1": {Leaving: true, Left: true}})
		w.settle()
	}
	if !dc.HandOver(w.now) {
		t.Error("the DC still waits")
	}
	if next := w.nodes["n2"].m; !Locked(next.Document(), "ip", "n1") || !next.fences.Leaving["n1"] {
		t.Error("the next DC does not know that n1 leaves in order, with a lock")
	}
}

// The DC of a pair would fence a peer that goes before it has said that it is leaving.
func TestLeavingMemberJoinsANewDCFirst(t *testing.T) {
	w := newWorld(t, "n1", "n2")
	w.view("n1", "n2")
	w.pass(time.Second)
	dc, member := w.nodes["n1"].m, w.nodes["n2"].m
	member.Shutdown(w.now)
	w.pass(time.Second)
	next := member.view
	next.Instance.Number++
	if member.View(w.now, next); member.HandOver(w.now) {
		t.Fatal("it leaves before it has joined")
	}
	dc.View(w.now, next)
	if w.settle(); !member.HandOver(w.now) {
		t.Error("it still waits")
	}
}
