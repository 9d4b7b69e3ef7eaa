package link

import (
	"math/bits"
	"sync/atomic"
)

// Loss is how many of a peer's latest heartbeats did not arrive on a link.
type Loss struct {
	Peer string `json:"peer"`
	Link string `json:"link"`
	Lost int    `json:"lost"`
	Of   int    `json:"of"`
}

// A link is lossy if the last lossWindow heartbeats have lossGaps separate gaps, one of them
// in the newer half. A single outage is one gap, however long it lasts.
const (
	lossWindow = 64
	lossGaps   = 3
)

// beatLog remembers which heartbeats of a path were lost. It goes by their numbers and never
// by time, so a slow sender or receiver loses none. run writes, anybody may read.
type beatLog struct {
	lost  atomic.Uint64 // bit 0 is the newest heartbeat
	count atomic.Uint64
}

// note takes a heartbeat that came after skipped missing ones, or one that was overtaken.
func (l *beatLog) note(skipped uint64, overtaken bool) {
	lost := l.lost.Load()
	if overtaken {
		l.lost.Store(lost & (lost - 1))
		return
	}
	skipped = min(skipped, lossWindow)
	l.lost.Store((lost<<skipped | (1<<skipped - 1)) << 1)
	l.count.Store(min(l.count.Load()+skipped+1, lossWindow))
}

func (l *beatLog) lossy() (lost, of int, is bool) {
	v := l.lost.Load()
	gaps := bits.OnesCount64(v &^ (v << 1))
	return bits.OnesCount64(v), int(l.count.Load()), gaps >= lossGaps && bits.TrailingZeros64(v) < lossWindow/2
}

// losses returns the links that are up and lose heartbeats.
func (t *Transport) losses() (out []Loss) {
	for _, p := range *t.published.Load() {
		for i, x := range p.paths {
			if lost, of, is := x.beats.lossy(); is && p.status.Links[i].Up {
				out = append(out, Loss{p.status.Name, x.link, lost, of})
			}
		}
	}
	return out
}
