package nodecore

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestAdviceCountsTheStopsOfDependants(t *testing.T) {
	rule := exclusion.Rule{Stop: 9 * time.Second}
	n := &Node{unreachable: map[string]bool{"db": true, "app": true}, slowStops: map[string]time.Duration{"cache": 3 * time.Second},
		rules: &exclusion.Rules{Resources: map[string]exclusion.Rule{"db": rule, "cache": rule, "app": rule, "web": rule},
			Requires: map[string][]string{"cache": {"db"}, "app": {"cache"}, "web": {"app"}}}}
	for id, want := range map[string]time.Duration{"db": 12 * time.Second, "cache": 9 * time.Second, "app": 0} {
		if got := n.dependantsTake(id, map[string]time.Duration{}); got != want {
			t.Errorf("before the stop of %s: %v, want %v", id, got, want)
		}
	}
}

func TestServiceIsOutOfReachUntilTheClusterRestartsIt(t *testing.T) {
	n := &Node{unreachable: map[string]bool{}, pulled: pulledResources{},
		rules: &exclusion.Rules{Resources: map[string]exclusion.Rule{"db": {}, "everywhere": {Shared: true}}}}
	for i, step := range []struct {
		op   lrmcore.Op
		want []string
	}{
		{lrmcore.Op{Resource: "db", Name: "start"}, nil},
		{lrmcore.Op{Resource: "everywhere", Name: "start", Unreachable: true}, nil},
		{lrmcore.Op{Resource: "db", Name: "monitor", Interval: time.Second, Unreachable: true}, []string{"db"}},
		{lrmcore.Op{Resource: "db", Name: "monitor", Interval: time.Second}, []string{"db"}},
		{lrmcore.Op{Resource: "db", Name: "stop", Unreachable: true}, nil},
	} {
		if n.noteReach(&lrmcore.Result{Op: step.op}); !slices.Equal(n.OutOfReach(), step.want) {
			t.Errorf("after step %d: %v, want %v", i, n.OutOfReach(), step.want)
		}
	}
}

func TestSlowStopOfOurDatabaseIsNoProblem(t *testing.T) {
	for _, op := range []lrmcore.Op{{Provider: "quorate", Type: "postgres"}, {Provider: "heartbeat", Type: "pgsqlms"}} {
		if op.Name = "stop"; needsItsStop(&op) != (op.Provider == "heartbeat") {
			t.Errorf("%s:%s: %v", op.Provider, op.Type, needsItsStop(&op))
		}
	}
}
