package clientpath

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestEarlierDocumentsDoNotChangeWhichHistoriesStay(t *testing.T) {
	const seed = 1
	rnd := rand.New(rand.NewPCG(seed, seed))
	concerned := map[string]bool{"r3": true}
	used := historyFilter{concerned: concerned}
	var list []*cib.Element
	for step := range 2000 {
		id := fmt.Sprint("r", rnd.IntN(10))
		list = slices.DeleteFunc(slices.Clone(list), func(e *cib.Element) bool { return e.ID() == id })
		if op := []string{"", "_last_0", "_last_failure_0"}[rnd.IntN(3)]; op != "" {
			list = slices.Insert(list, rnd.IntN(len(list)+1), cib.New("lrm_resource", "id", id).WithChild(cib.New("lrm_rsc_op", "id", id+op)))
		}
		state := cib.New("node_state", "uname", "a").WithChild(cib.New("lrm").WithChild(cib.New("lrm_resources").WithChildren(list...)))
		root := cib.New("cib").WithChild(cib.New("status").WithChild(state))
		fresh := historyFilter{concerned: concerned}
		if got, want := used.filter(root), fresh.filter(root); !cib.Equal(got, want) {
			t.Fatalf("seed %d, step %d: got %v, want %v", seed, step, got, want)
		}
	}
}
