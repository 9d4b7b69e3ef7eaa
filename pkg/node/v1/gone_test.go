package v1

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// TestGivenAndGone: a node that dies before it could say that it had taken a line is the one
// that the line is taken over from.
func TestGivenAndGone(t *testing.T) {
	n := newNode(t, plan(t, lines, hacf.FailbackOff, false), false)
	n.view("a", "b")
	n.runs("start IPaddr_10_0_0_1", "start web_10_0_0_1")
	if s := n.Standby(n.now, "all"); s != "" {
		t.Fatal(s)
	}
	n.hears(t, message{Kind: msgReady})
	n.runs("stop web_10_0_0_1", "stop IPaddr_10_0_0_1")
	n.view("a")
	n.said = nil
	n.runs("start IPaddr_10_0_0_1", "start web_10_0_0_1")
	n.inOrder(t, "Resources being acquired from b.", "Taking over resource group 10.0.0.1", "mach_down takeover complete for node b.")
}

// TestShutdownNotice: the lines of a node that leaves in order are taken over at once, and
// its end is no surprise.
func TestShutdownNotice(t *testing.T) {
	n := newNode(t, plan(t, lines, hacf.FailbackOff, false), false)
	n.view("a", "b")
	n.hears(t, message{Kind: msgResource, Held: []string{"IPaddr_10_0_0_2"}, Stable: true, Digest: n.cfg.Plan.Digest, Pings: -1})
	n.hears(t, message{Kind: msgShutdone})
	n.runs("start IPaddr_10_0_0_2")
	n.view("a")
	n.Peers(n.now, []ccm.PeerStatus{{Name: "b", Type: "normal", Status: "dead"}})
	n.take()
	n.inOrder(t, "Received shutdown notice from 'b'.", "Resources being acquired from b.", "Taking over resource group 10.0.0.2", "mach_down takeover complete for node b.", "Dead node b gave up resources.")
}

// TestStopFailed: what does not stop ends the daemon.
func TestStopFailed(t *testing.T) {
	n := newNode(t, plan(t, lines, hacf.FailbackOff, false), false)
	n.view("a", "b")
	n.runs("start IPaddr_10_0_0_1", "start web_10_0_0_1")
	n.StopFailed(n.now, "nothing of haresources")
	if fx := n.Effects(); len(fx) > 0 {
		t.Errorf("%+v", fx)
	}
	n.StopFailed(n.now, "web_10_0_0_1")
	fx := n.Effects()
	if _, dies := fx[len(fx)-1].(Die); !dies {
		t.Errorf("%+v", fx)
	}
}

// TestReleaseCarriesItsProcess: the lines of a release are written in the name of the
// process that began it, and before those of its scripts.
func TestReleaseCarriesItsProcess(t *testing.T) {
	n := newNode(t, plan(t, lines, hacf.FailbackOff, false), false)
	n.view("a", "b")
	n.runs("start IPaddr_10_0_0_1", "start web_10_0_0_1")
	n.Standby(n.now, "local")
	n.hears(t, message{Kind: msgReady})
	op := lrmcore.Op{Resource: "web_10_0_0_1", Name: "stop"}
	n.Executing(n.now, &op)
	n.Began(n.now, &op, 4711)
	n.Result(n.now, &lrmcore.Result{Op: op})
	op = lrmcore.Op{Resource: "IPaddr_10_0_0_1", Name: "stop"}
	n.Executing(n.now, &op)
	n.Result(n.now, &lrmcore.Result{Op: op})
	by := map[string]int{}
	for _, e := range n.Effects() {
		if l, ok := e.(Log); ok {
			n.said = append(n.said, l.Text)
			by[l.Text] = l.PID
		}
	}
	n.inOrder(t, "standby: b can take our local resources", "give up local HA resources (standby).", "Releasing resource group: a 10.0.0.1 web", "local HA resource release completed (standby).")
	if by["give up local HA resources (standby)."] != 4711 || by["local HA resource release completed (standby)."] != 4711 || by["Local standby process completed [local]."] != 0 {
		t.Errorf("%v", by)
	}
}

// TestWordsOfStandby: which lines each word of hb_standby gives away.
func TestWordsOfStandby(t *testing.T) {
	const own, other = "group_10_0_0_1", "IPaddr_10_0_0_2"
	for word, want := range map[string][]string{"all": {own, other}, "local": {own}, "foreign": {other}, "failback": {other}} {
		n := newNode(t, plan(t, lines, hacf.FailbackOff, false), false)
		n.view("a", "b")
		n.runs("start IPaddr_10_0_0_1", "start web_10_0_0_1", "start IPaddr_10_0_0_2")
		n.sent = nil
		if s := n.Standby(n.now, word); s != "" {
			t.Fatal(s)
		}
		n.take()
		if len(n.sent) != 1 || !slices.Equal(n.sent[0].msg.Lines, want) {
			t.Errorf("%s gives away %+v, want %v", word, n.sent, want)
		}
	}
}

func TestInterruptedStandbyEnds(t *testing.T) {
	for name, story := range map[string]func(n *node){
		"the target fails during the stop": func(n *node) {
			n.runs("stop web_10_0_0_1")
			n.view("a")
			n.Tick(n.now)
			n.runs("start web_10_0_0_1")
		},
		"the target fails before the stop": func(n *node) {
			n.view("a")
			n.Tick(n.now)
		},
		"the target cannot run the line": func(n *node) { n.runs("stop web_10_0_0_1", "start web_10_0_0_1") },
	} {
		n := newNode(t, plan(t, lines, hacf.FailbackOff, false), false)
		n.view("a", "b")
		n.runs("start IPaddr_10_0_0_1", "start web_10_0_0_1")
		n.Standby(n.now, "all")
		if n.hears(t, message{Kind: msgReady}); len(n.Attributes()) != 1 {
			t.Fatalf("attributes of a standby: %v", n.Attributes())
		}
		if story(n); len(n.Attributes()) > 0 || n.standby != nil {
			t.Errorf("%s: attributes %v, request %+v", name, n.Attributes(), n.standby)
		}
	}
}
