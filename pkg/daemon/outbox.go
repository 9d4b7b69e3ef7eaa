package daemon

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
)

const (
	// A node that gets more than burstLength messages, each within burstGap of the one
	// before, gets the following ones in batches.
	burstLength = 200
	burstGap    = 100 * time.Millisecond
	// A batch goes out after batchDelay, or when it has batchSize bytes.
	batchDelay = 5 * time.Millisecond
	batchSize  = 64 << 10
	// maxBatch bounds what a receiver inflates; a longer message travels as it is.
	maxBatch = cib.MaxSize
)

// outbox sends the daemon's messages to other nodes, in order. It packs bursts and long
// messages into batches, because a packet costs more than its compression. A batch is
// tagBatch and a DEFLATE stream of messages, each after its length as a uvarint.
type outbox struct {
	self string
	send func(to string, payload []byte)

	mu     sync.Mutex
	queues map[string]*outQueue // of the members that take batches
}

type outQueue struct {
	last     time.Time
	burst    int
	messages [][]byte
	size     int
}

// view sends what waits, and notes who takes batches from now on.
func (o *outbox) view(v ccm.View) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for to, q := range o.queues {
		o.flush(to, q)
	}
	o.queues = map[string]*outQueue{}
	for _, m := range v.Members {
		if v.Quorum && m.Name != o.self {
			o.queues[m.Name] = &outQueue{}
		}
	}
}

// Send keeps the payload. Any goroutine may call it.
func (o *outbox) Send(to string, payload []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	q, now := o.queues[to], time.Now()
	if q == nil {
		o.send(to, payload)
		return
	}
	if q.burst++; now.Sub(q.last) > burstGap {
		q.burst = 0
	}
	q.last, q.messages, q.size = now, append(q.messages, payload), q.size+len(payload)
	switch {
	case q.burst < burstLength || q.size >= batchSize:
		o.flush(to, q)
	case len(q.messages) == 1:
		time.AfterFunc(batchDelay, func() {
			o.mu.Lock()
			defer o.mu.Unlock()
			if len(q.messages) == 1 { // a dialogue, which waiting only slows down
				q.burst = burstLength * 3 / 4
			}
			o.flush(to, q)
		})
	}
}

func (o *outbox) flush(to string, q *outQueue) {
	if (len(q.messages) > 1 || q.size >= batchSize/2) && q.size < maxBatch/2 {
		q.messages = [][]byte{packBatch(q.messages)}
	}
	for _, payload := range q.messages {
		o.send(to, payload)
	}
	q.messages, q.size = nil, 0
}

var deflaters = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	return w
}}

func packBatch(messages [][]byte) []byte {
	out, w := bytes.NewBuffer([]byte{tagBatch}), deflaters.Get().(*flate.Writer)
	defer deflaters.Put(w)
	w.Reset(out)
	for _, m := range messages { // writing to a buffer cannot fail
		_, _ = w.Write(binary.AppendUvarint(nil, uint64(len(m))))
		_, _ = w.Write(m)
	}
	_ = w.Close()
	return out.Bytes()
}

// unpackBatch returns the messages of a batch without its tag.
func unpackBatch(body []byte) (messages [][]byte, err error) {
	data, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(body)), maxBatch))
	if err != nil {
		return nil, err
	}
	for len(data) > 0 {
		length, n := binary.Uvarint(data)
		if n <= 0 || length > uint64(len(data)-n) {
			return nil, errors.New("it is malformed")
		}
		end := n + int(length)
		messages, data = append(messages, data[n:end:end]), data[end:]
	}
	return messages, nil
}
