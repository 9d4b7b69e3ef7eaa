package nodecore

import (
	"log/slog"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// scriptedDC is the host of a node whose DC gives the answer that the test has set.
type scriptedDC struct {
	Host
	now    time.Time
	lease  ccm.LeaseState
	fence  int
	edit   error
	asked  []FenceRequest
	edited []string
}

func (h *scriptedDC) Now() time.Time                 { return h.now }
func (h *scriptedDC) Lease() ccm.LeaseState          { return h.lease }
func (h *scriptedDC) Later(f func())                 { f() }
func (h *scriptedDC) Log(slog.Level, string, string) {}

func (h *scriptedDC) AskFence(_ string, r FenceRequest, reply Reply) {
	h.asked = append(h.asked, r)
	reply(h.fence, "")
}

func (h *scriptedDC) Propose(id string, _ []byte, done func(error)) {
	h.edited = append(h.edited, id)
	done(h.edit)
}

func newAsker() (*Node, *scriptedDC) {
	h := &scriptedDC{now: time.Unix(1, 0), lease: ccm.LeaseState{Valid: true}}
	n := &Node{host: h, Controller: controller.New(controller.Config{Self: "n1", UUID: "u1"}), Edits: NewEdits("n1", editHost{h}),
		view: ccm.View{Quorum: true, DC: "n1", Instance: ccm.Instance{Number: 1}}}
	n.Edits.View(h.now, n.view)
	return n, h
}

func (h *scriptedDC) pass(n *Node, span time.Duration) {
	for end := h.now.Add(span); h.now.Before(end); {
		h.now = h.now.Add(time.Second)
		n.repeatFences(h.now)
		n.retryEdits(h.now)
	}
}

func TestAcceptedFenceRequestOutlivesItsDC(t *testing.T) {
	n, h := newAsker()
	var codes []int
	n.RequestFence(FenceRequest{Node: "n2", Action: "off"}, func(code int, _ string) { codes = append(codes, code) })
	if h.pass(n, time.Minute); len(h.asked) != 1 || h.asked[0].Again {
		t.Fatalf("asked in one view: %+v", h.asked)
	}
	n.view.Instance.Number, h.fence = 2, exitcode.Unavailable
	if h.pass(n, fenceLife-2*time.Minute); len(n.fences) != 1 || !h.asked[1].Again {
		t.Error("an accepted request is forgotten while the next DC is not ready")
	}
	if h.pass(n, 2*time.Minute); len(n.fences) != 0 || len(codes) != 1 || codes[0] != 0 {
		t.Errorf("after its life %d are kept, and the answers were %v", len(n.fences), codes)
	}
}

func TestFenceRequestWaitsOnlyForADC(t *testing.T) {
	for cause, wait := range map[error]time.Duration{controller.ErrNotDC: fenceAcceptance, controller.ErrBusy: 0} {
		n, h := newAsker()
		h.fence, _ = FenceOutcome("n2", cause)
		began, took, got := h.now, time.Duration(-1), 0
		n.RequestFence(FenceRequest{Node: "n2", Action: "off"}, func(code int, _ string) { took, got = h.now.Sub(began), code })
		if h.pass(n, time.Minute); took != wait || got == 0 || len(n.fences) != 0 {
			t.Errorf("%v: code %d after %v, want a refusal after %v", cause, got, took, wait)
		}
	}
}

func TestFenceRequestEndsWithTheLease(t *testing.T) {
	for _, answer := range []int{0, exitcode.Timeout} {
		n, h := newAsker()
		h.fence = answer
		answers := 0
		n.RequestFence(FenceRequest{Node: "n2", Action: "off"}, func(int, string) { answers++ })
		if h.pass(n, 2*time.Second); !n.FencingUnsettled() {
			t.Error("a restart would forget the request")
		}
		h.lease = ccm.LeaseState{Stop: h.now}
		h.pass(n, time.Second)
		h.asked, h.lease, n.view.Instance.Number = nil, ccm.LeaseState{Valid: true}, 2
		if h.pass(n, time.Minute); len(h.asked) > 0 || answers != 1 || n.FencingUnsettled() {
			t.Errorf("first answer %d: asked again %d times, answered %d times", answer, len(h.asked), answers)
		}
	}
}

func TestInterruptedEditIsRepeated(t *testing.T) {
	// After an attempt with an unknown outcome, "no quorum, nothing changed" would be untrue.
	for second, want := range map[error]int{nil: 0, agree.ErrNoQuorum: exitcode.Timeout} {
		n, h := newAsker()
		h.edit = agree.ErrUnknown
		var codes []int
		n.Edit("id", nil, func(code int, _ string) { codes = append(codes, code) })
		h.edit = second
		if h.pass(n, time.Minute); len(codes) != 1 || codes[0] != want || len(h.edited) != 2 || h.edited[1] != "id" {
			t.Errorf("second attempt %v: answers %v after the attempts %v, want %d", second, codes, h.edited, want)
		}
	}
}
