package crm

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client"
)

func TestVotesForPcs(t *testing.T) {
	a, b := agree.Elector{Name: "a", Votes: 100, Counts: true}, agree.Elector{Name: "b", Votes: 100, Counts: true}
	for name, c := range map[string]struct {
		third []agree.Elector
		want  string
	}{
		"a pair":          {nil, "Total votes: 200 Quorum: 1 "},
		"a node is down":  {[]agree.Elector{{Name: "c", Votes: 100, Counts: true}}, "Total votes: 200 Quorum: 151 "},
		"with an arbiter": {[]agree.Elector{{Name: "judge", Votes: 100, Counts: true, Arbiter: true}}, "Total votes: 300 Quorum: 151 "},
	} {
		var out strings.Builder
		printVotes(&out, &client.Status{Node: "a", Electorate: append([]agree.Elector{a, b}, c.third...), Peers: []ccm.PeerStatus{{Name: "judge", Status: "active"}},
			View: ccm.View{Quorum: true, Members: []ccm.Member{{Name: "a"}, {Name: "b"}}}})
		if got := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(got, c.want) || !strings.Contains(got, "1 100 NR a (local) 2 100 NR b") {
			t.Errorf("%s: want %q in\n%s", name, c.want, &out)
		}
	}
}
