package daemon

import (
	"testing"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// TestCleanupIsBounded: a full request gets as far as the lack of quorum, a longer one not.
func TestCleanupIsBounded(t *testing.T) {
	for n, want := range map[int]int{client.MaxResources: exitcode.Quorum, client.MaxResources + 1: exitcode.Usage} {
		got := 0
		new(Daemon).cleanup(&client.Request{Resource: "a", Others: make([]string, n-1)}, func(code int, _ string) { got = code })
		if got != want {
			t.Errorf("%d resources: exit code %d, want %d", n, got, want)
		}
	}
}
