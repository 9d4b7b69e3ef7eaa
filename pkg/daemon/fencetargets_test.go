package daemon

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/pkg/fencing"
)

func TestOnlyPendingFencingCostsAVote(t *testing.T) {
	got := toBeFenced([]fencing.Event{
		{Target: "n1", Action: "reboot", Status: fencing.Pending},
		{Target: "n2", Action: "on", Status: fencing.Pending},
		{Target: "n3", Action: "off", Status: fencing.Success},
	})
	if !slices.Equal(got, []string{"n1"}) {
		t.Errorf("got %v", got)
	}
}
