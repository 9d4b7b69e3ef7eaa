package nodecore

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/internal/exclusion"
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
