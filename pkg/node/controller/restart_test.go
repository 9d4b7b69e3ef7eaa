package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// restartInPlace replaces the daemon of a node, whose executor then counts its calls from the start.
func (w *world) restartInPlace(name string) {
	old := w.nodes[name]
	w.boot(name)
	n := w.nodes[name]
	n.running, n.calls = old.running, 0
	n.m.Resume(old.m.Memory())
}

func TestRestartKeepsTickets(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.onForget = func(ForgetTicket) { t.Error("the ticket is forgotten") }
	w.view("n1", "n2", "n3")
	w.pass(time.Second)
	w.config = w.config.WithChild(cib.New("status").WithChild(cib.New("tickets").WithChild(cib.New("ticket_state", "id", "T", "granted", "true"))))
	for _, name := range w.names() {
		w.restartInPlace(name)
	}
	w.view("n1", "n2", "n3")
	if len(states(w.nodes["n2"].m.Document())) != 1 {
		t.Error("the ticket does not count")
	}
}

func TestRestartKeepsTheEffectOfAFailure(t *testing.T) {
	for onFail, owner := range map[string]string{"standby": "n2", "stop": ""} {
		w := newWorld(t, "n1", "n2", "n3")
		w.configure(`interval="5s"`, `interval="5s" on-fail="`+onFail+`"`)
		w.view("n1", "n2", "n3")
		w.pass(time.Second)
		delete(w.nodes["n1"].running, "ip")
		w.repeatMonitor("n1", "ip")
		w.pass(time.Second)
		w.want("ip", owner)
		w.restartInPlace("n1")
		w.view("n1", "n2", "n3")
		w.pass(5 * time.Second)
		w.want("ip", owner)
		w.nodes["n2"].m.Cleanup(w.now, "ip", "n1", "")
		w.pass(5 * time.Second)
		w.want("ip", "n1")
	}
}

func TestStartAfterARestartFollowsAnOldFailure(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`interval="5s"`, `interval="5s" on-fail="stop"`)
	w.view("n1", "n2", "n3")
	w.pass(time.Second)
	delete(w.nodes["n1"].running, "ip")
	w.repeatMonitor("n1", "ip")
	w.pass(time.Second)
	w.restartInPlace("n1")
	w.configure(` on-fail="stop"`, "")
	w.starts = nil
	for range 2 {
		w.view("n1", "n2", "n3")
		w.pass(5 * time.Second)
	}
	if len(w.starts) != 1 {
		t.Errorf("starts: %v, want one", w.starts)
	}
}

func TestRestartKeepsShutdownLocks(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<nvpair id="o-s"`, `<nvpair id="o-l" name="shutdown-lock" value="true"/><nvpair id="o-s"`)
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	w.nodes["n1"].m.Shutdown(w.now)
	w.pass(time.Second)
	w.nodes["n1"].up, w.expired["n1"] = false, true
	w.view("n2", "n3")
	w.restartInPlace("n2")
	w.view("n2", "n3")
	w.pass(20 * time.Second)
	w.want("ip", "")
}
