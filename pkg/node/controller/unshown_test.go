package controller

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestUnshownStartsFollowBothLists(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	var followed unshownStarts
	own, shown := newHistory(), newHistory()
	for step := range 2000 {
		h, id := []*history{own, shown}[rnd.IntN(2)], fmt.Sprint("r", rnd.IntN(8))
		if op := []string{"start", "stop", ""}[rnd.IntN(3)]; op == "" {
			h.forget(id)
		} else {
			h.set(cib.New("lrm_resource", "id", id).WithChild(cib.New("lrm_rsc_op", "id", id+"_last_0", "operation", op, "rc-code", "0")))
		}
		if rnd.IntN(3) > 0 {
			continue
		}
		want := map[string]bool{}
		for id, rsc := range own.rsc {
			if lastOp(rsc).Get("operation") == "start" && (shown.rsc[id] == nil || !mayBeActive(shown.rsc[id])) {
				want[id] = true
			}
		}
		if got := followed.update(own.list(), shown.list()); !maps.Equal(got, want) {
			t.Fatalf("step %d: %v, want %v", step, got, want)
		}
	}
}
