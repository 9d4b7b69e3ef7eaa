package nodecore

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestReserves(t *testing.T) {
	device := exclusion.Terms{Mode: exclusion.ByDevice}
	for _, tc := range []struct {
		name       string
		terms      exclusion.Terms
		known      *pairEvidence
		pair, want bool
	}{
		{name: "nothing outlasts the lease"},
		{name: "it waits for a device", terms: device, want: true},
		{name: "it has a deadline", terms: exclusion.Terms{Holds: map[string]time.Duration{"db": time.Minute}}, want: true},
		{name: "a pair before the rules are read", pair: true, want: true},
		{name: "a pair without fencing", pair: true, known: &pairEvidence{}},
		{name: "half of a pair may have started something unpublished", pair: true, known: &pairEvidence{fencing: true}, want: true},
		{name: "half of a pair is fenced", terms: device, pair: true, known: &pairEvidence{fencing: true, released: "a"}},
	} {
		s := NewState(func() {}, func() {})
		s.terms.Store(&map[string]exclusion.Terms{"a": tc.terms})
		s.pair.Store(tc.known)
		if got := s.Reserves("a", tc.pair); got != tc.want {
			t.Errorf("%s: reserved is %t", tc.name, got)
		}
	}
}
