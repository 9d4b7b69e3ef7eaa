package health

import (
	"testing"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client"
)

func TestStopInAPairNeedsThePingNodeOfTheOther(t *testing.T) {
	status := func(node, ping string) *client.Status {
		return &client.Status{Node: node, Peers: []ccm.PeerStatus{{Name: "gateway", Type: "ping", Status: ping}},
			View:       ccm.View{Quorum: true, Members: []ccm.Member{{Name: "n1"}, {Name: "n2"}}},
			Electorate: []agree.Elector{{Name: "n1", Votes: 100, Counts: true}, {Name: "n2", Votes: 100, Counts: true}}}
	}
	for _, c := range []struct {
		leaves, stays string
		refused       bool
	}{{"ping", "ping", false}, {"dead", "ping", false}, {"ping", "dead", true}, {"dead", "dead", true}} {
		local := status("n1", c.leaves)
		if got := costsQuorum(local, []*client.Status{local, status("n2", c.stays)}, nil); got != c.refused {
			t.Errorf("%+v: refused is %t", c, got)
		}
	}
}
