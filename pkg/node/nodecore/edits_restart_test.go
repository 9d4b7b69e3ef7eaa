package nodecore

import (
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

type silentDC struct{}

func (silentDC) Propose(string, []byte, func(error)) {}
func (silentDC) SendEdit(string, []byte)             {}

func TestEditDoesNotWaitForARestartedDC(t *testing.T) {
	e, now, code := NewEdits("b", silentDC{}), time.Now(), -1
	view := func(incarnation uint64) {
		e.View(now, ccm.View{Quorum: true, DC: "a", Members: []ccm.Member{{Name: "a", Incarnation: incarnation}, {Name: "b"}}})
	}
	view(1)
	e.Edit(now, "id", nil, func(c int, _ string) { code = c })
	if view(1); code != -1 {
		t.Fatalf("answered with %d while the DC may still answer", code)
	}
	if view(2); code != exitcode.Timeout {
		t.Errorf("code %d after the DC's restart, want %d", code, exitcode.Timeout)
	}
}
