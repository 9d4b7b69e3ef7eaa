package daemon

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/ccm"
)

// A burst arrives whole and in order, in batches.
func TestOutbox(t *testing.T) {
	wire := make(chan []byte, 2000)
	o := outbox{self: "n1", send: func(_ string, payload []byte) { wire <- payload }}
	o.view(ccm.View{Quorum: true, Members: []ccm.Member{{Name: "n1"}, {Name: "n2"}}})
	var sent, got [][]byte
	for i := range cap(wire) {
		payload := fmt.Appendf(nil, "c%d", i)
		if i == 1000 {
			payload = bytes.Repeat(payload, batchSize)
		}
		sent = append(sent, payload)
		o.Send("n2", payload)
	}
	batched := false
	for len(got) < len(sent) {
		payload := <-wire
		batched = batched || payload[0] == tagBatch
		got = append(got, new(Daemon).unbatch(ccm.Message{Payload: payload})...)
	}
	if same := slices.EqualFunc(sent, got, bytes.Equal); !same || !batched {
		t.Errorf("the same messages %v, batched %v", same, batched)
	}
}

func FuzzUnpackBatch(f *testing.F) {
	f.Add(packBatch([][]byte{[]byte("c{}"), nil, []byte("q")})[1:])
	f.Add([]byte{1, 1, 0, 0xfe, 0xff, 9})
	f.Fuzz(func(t *testing.T, body []byte) {
		messages, err := unpackBatch(body)
		if err != nil {
			return
		}
		if again, err := unpackBatch(packBatch(messages)[1:]); err != nil || !slices.EqualFunc(messages, again, bytes.Equal) {
			t.Errorf("%q came back as %q: %v", messages, again, err)
		}
	})
}
