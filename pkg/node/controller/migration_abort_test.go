package controller

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/pengine"
)

func TestAbortedTransitionFinishesItsMigration(t *testing.T) {
	for succeeds, want := range map[bool][]string{true: {"migrate_to", "migrate_from", "stop"}, false: {"migrate_to"}} {
		g := &pengine.Graph{}
		for i, name := range []string{"migrate_to", "migrate_from", "stop", "monitor"} {
			g.Actions = append(g.Actions, &pengine.GraphAction{ID: i, Kind: pengine.RscOp, Operation: name, Primitive: &pengine.PrimitiveRef{ID: "vm"}, Inputs: []int{i - 1}})
		}
		exemptFromAbort(g)
		e := NewEngine(g, 0)
		var got []string
		for fired := e.Fire(); len(fired) > 0; fired = e.Fire() {
			e.Abort(pengine.Infinity, "the placement has changed")
			e.Confirm(fired[0].ID, succeeds)
			got = append(got, fired[0].Operation)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
