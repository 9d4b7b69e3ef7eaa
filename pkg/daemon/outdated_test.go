package daemon

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// refusals notes whom the membership layer is told to refuse.
type refusals struct {
	electorate
	refused []ccm.Member
}

func (r *refusals) RefuseOutdated(m ccm.Member) { r.refused = append(r.refused, m) }

func TestOnlyADaemonThatLacksTheQuestionIsRefused(t *testing.T) {
	layer, last, count := new(refusals), map[string]uint64{}, 0
	d := &Daemon{electorate: layer, questions: questions{waiting: map[uint64]question{}}, versionAsked: map[string]uint64{}}
	d.outbox.send = func(to string, payload []byte) {
		var m askMessage
		if err := json.Unmarshal(payload[1:], &m); err != nil {
			t.Fatal(err)
		}
		last[to] = m.ID
		count++
	}
	d.view = ccm.View{Members: []ccm.Member{{Name: "new", Incarnation: 1}, {Name: "old", Incarnation: 2}}}
	d.checkVersions(d.view)
	d.expireAsks(time.Now())
	if d.checkVersions(d.view); count != 2 {
		t.Fatalf("%d questions to two daemons", count)
	}
	answer := func(from string, code int) {
		b, err := json.Marshal(askMessage{ID: last[from], Done: true, Answer: &client.Response{Code: code}})
		if err == nil {
			err = d.asked(from, b)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	answer("new", exitcode.OK)
	answer("old", exitcode.Timeout) // it is asked again
	answer("old", exitcode.Usage)
	if !slices.Equal(layer.refused, d.view.Members[1:]) {
		t.Errorf("refused: %v", layer.refused)
	}
}
