package v1

import (
	"testing"

	"github.com/quorate/quorate/pkg/config/hacf"
)

func TestStandbyApprovesAManualTakeoverWhileItLasts(t *testing.T) {
	n, line := newNode(t, plan(t, lines, hacf.FailbackOff, true), false), []string{"IPaddr_10_0_0_2"}
	n.view("a", "b")
	n.hears(t, message{Kind: msgAsk, Scope: "all", Lines: line})
	for _, over := range []bool{false, true} {
		n.hears(t, message{Kind: msgResource, Held: line, Stable: over, Digest: n.cfg.Plan.Digest})
		if approved := n.set[TakeAttribute(line[0])]; approved == over {
			t.Errorf("the standby is over: %v; the takeover is approved: %v", over, approved)
		}
	}
}

func TestReloadApprovesNoTakeover(t *testing.T) {
	n := newNode(t, plan(t, lines, hacf.FailbackOff, true), false)
	n.view("a", "b")
	n.hears(t, message{Kind: msgResource, Held: []string{"group_10_0_0_1"}, Stable: true, Digest: n.cfg.Plan.Digest})
	n.view("a")
	n.SetPlan(n.now, n.cfg.Plan)
	if n.take(); n.set["take-group_10_0_0_1"] {
		t.Error("the line of a lost node is taken")
	}
}

func TestRestartRaisesNoAlarmForALineThatRunsHere(t *testing.T) {
	n := newNode(t, plan(t, lines, hacf.FailbackOff, true), false)
	n.cfg.Inherited = true
	n.view("a")
	before := n.Problems()
	if got := n.Holding(); got != "transition" {
		t.Errorf("before the probe it holds %s", got)
	}
	n.runs("monitor IPaddr_10_0_0_2")
	if after := n.Problems(); len(before)+len(after) > 0 {
		t.Errorf("before the probe %q, after it %q", before, after)
	}
}
