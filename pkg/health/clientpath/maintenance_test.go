package clientpath

import (
	"slices"
	"testing"
	"time"
)

func TestPortIsGivenUpDuringMaintenance(t *testing.T) {
	n := newNetwork(3)
	n.run(10 * time.Second)
	n.address.Holder = ""
	for _, x := range n.nodes {
		n.run(20 * time.Second)
		x.ports = []uint16{443}
	}
	n.address.Holder = "n1"
	if n.run(2 * time.Minute); !slices.Equal(n.story, []string{"n1"}) {
		t.Error(n.story)
	}
	for _, x := range n.nodes {
		if x.report.Leaving() != "" {
			t.Errorf("%s: %+v", x.name, x.report)
		}
	}
}
