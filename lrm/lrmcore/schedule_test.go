package lrmcore

import (
	"slices"
	"testing"
	"time"
)

func TestAddressesDoNotQueueBehindServices(t *testing.T) {
	s, now := newSchedule(1), time.Unix(1, 0)
	for _, op := range []Op{act("db", "start"), act("ip1", "start"), every("ip2", "monitor", time.Hour), act("web", "start"), act("ip3", "stop")} {
		if op.Resource[:2] == "ip" {
			op.Type = "IPaddr"
		}
		s.submit(op, now)
	}
	var order []string
	for begun := s.tick(now); len(begun) > 0; begun = s.tick(now) {
		order = append(order, begun[0].op.Resource)
		s.finished(begun[0], Result{}, now)
	}
	if want := []string{"ip1", "ip3", "db", "ip2", "web"}; !slices.Equal(order, want) {
		t.Errorf("order %v, want %v", order, want)
	}
}

func TestNewReasonOfADegradedBuiltInIsReported(t *testing.T) {
	for provider, want := range map[string]bool{"quorate": true, "heartbeat": false} {
		op := Op{Resource: "pg", Provider: provider, Name: "monitor", Interval: time.Second}
		s := newSchedule(1)
		s.lanes[op.Resource] = &lane{}
		run := &task{op: op, rec: &recurring{op: op, reported: true, last: Result{RC: Degraded, ExitReason: "copying"}}}
		if _, got := s.finished(run, Result{RC: Degraded, ExitReason: "the copy has failed"}, time.Now()); got != want {
			t.Errorf("%s: reported is %v", provider, got)
		}
	}
}
