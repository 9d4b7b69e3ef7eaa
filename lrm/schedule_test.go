package lrm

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
		s.submit(op, now, nil)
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
