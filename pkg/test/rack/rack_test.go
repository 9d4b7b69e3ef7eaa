package rack

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/workload"
)

func TestOnlyTheRacksDelayIsForgiven(t *testing.T) {
	at := time.UnixMilli
	r := &Rack{resets: []Reset{{Node: "a", Due: at(1000), At: at(1300)}}}
	runs := []workload.Run{
		{Node: "a", First: at(0), Last: at(1310)},
		{Node: "a", First: at(0), Last: at(900)},
		{Node: "a", First: at(0), Last: at(5000)},
		{Node: "b", First: at(0), Last: at(1310)},
	}
	want := slices.Clone(runs)
	want[0].Last = at(1000)
	if got := r.UntilReset(runs); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
