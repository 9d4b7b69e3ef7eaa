package events

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/register"
	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

func TestRequestsOfDatabases(t *testing.T) {
	db := cib.New("primitive", "id", "db", "class", "ocf", "provider", "quorate", "type", definition.AgentType)
	root := cib.New("cib").WithChild(cib.New("configuration").WithChild(cib.New("resources").WithChild(db)))
	atRest := postgres.Record{Primary: "a", Stamp: "a-1"}
	for want, record := range map[string]postgres.Record{
		"":                                      atRest,
		"a switchover of db to b was requested": {Primary: "a", Stamp: "a-1", Wanted: "b"},
		"an administrator made b the primary of db, although it may lack commits": atRest.Forced("b", postgres.Report{}),
	} {
		status := cib.New("status").WithChild(register.Set{"db": {Revision: 1, Value: definition.EncodeRecord(record)}}.Element())
		causes, forced := requests(root.WithChild(status))
		if got := strings.Join(causes, "; "); got != want || forced != (record.Stamp == "") {
			t.Errorf("%q, forced: %v; want %q", got, forced, want)
		}
	}
}
