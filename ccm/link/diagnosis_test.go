package link

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

func TestClockOffset(t *testing.T) {
	g := &gossip{opinion: map[string]Opinion{}, clocks: map[string]clockOffset{}}
	ping := gossipPing{g}
	answer := func(payload []byte) time.Duration {
		ping.NotifyPingComplete(&memberlist.Node{Name: "b"}, time.Millisecond, payload)
		return g.clocks["b"].value().Round(time.Hour)
	}
	ahead := binary.BigEndian.AppendUint64(nil, uint64(time.Now().Add(time.Hour).UnixNano()))
	for i, step := range []struct {
		payload []byte
		want    time.Duration
	}{{nil, 0}, {ahead, 0}, {ahead, time.Hour}, {ping.AckPayload(), 0}} {
		if got := answer(step.payload); got != step.want {
			t.Errorf("after answer %d the offset is %v, want %v", i, got, step.want)
		}
	}
}
