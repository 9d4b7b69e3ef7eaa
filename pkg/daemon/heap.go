package daemon

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Go lets the heap grow to twice its live size, and returns memory slowly. That is right
// during a burst of work, but a large cluster at rest would hold it for ever.
const (
	largeHeap = 16 << 20
	// Allocating less than a calmShare-th of the live heap in a second counts as rest.
	calmShare   = 10
	calmAfter   = 2 * time.Second
	calmPercent = 25
	busyPercent = 100
)

// heapPacer makes the garbage collector frugal while a daemon with a large heap is at rest.
type heapPacer struct {
	at        time.Time
	allocated uint64
	calm      bool
	busyAt    time.Time
}

// tick compares the allocations of the last second or more with the live heap.
func (p *heapPacer) tick(now time.Time) {
	elapsed := now.Sub(p.at)
	if elapsed < time.Second || os.Getenv("GOGC") != "" {
		return
	}
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(samples)
	allocated, live := samples[0].Value.Uint64(), samples[1].Value.Uint64()
	calm := live >= largeHeap && float64(allocated-p.allocated)/elapsed.Seconds() < float64(live/calmShare)
	p.at, p.allocated = now, allocated
	switch {
	case !calm:
		p.busy(now)
	case !p.calm && now.Sub(p.busyAt) >= calmAfter:
		p.calm = true
		go withAllProcessors(func() {
			debug.SetGCPercent(calmPercent)
			debug.FreeOSMemory()
		})
	}
}

// busy tells that work has come, or is about to.
func (p *heapPacer) busy(now time.Time) {
	if p.busyAt = now; p.calm {
		p.calm = false
		go debug.SetGCPercent(busyPercent) // it waits for a collection that is under way
	}
}
