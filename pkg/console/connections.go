package console

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
	"time"
)

// A graph has a sample for each period in which directors report, over five minutes.
const (
	sampleEvery = 5 * time.Second
	samples     = 60
	// longestGap is how long counts are taken to hold. A feed that has a cluster draws more often.
	longestGap  = 4 * redrawEvery
	graphHeight = 20
)

// sample has the established connections of a server, and all of them. Short requests show only in the latter.
type sample struct{ active, all uint32 }

type serverKey struct{ service, address string }

// connectionHistory has the samples since a feed began. The zero value is ready, and safe for concurrent use.
type connectionHistory struct {
	mu     sync.Mutex
	last   time.Time
	series map[serverKey][]sample
}

// record adds the present counts, and forgets the servers that are gone.
func (h *connectionHistory) record(list []service, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now = now.Truncate(sampleEvery)
	passed := now.Sub(h.last)
	if passed < 0 || passed > longestGap {
		h.series = nil
	}
	next := make(map[serverKey][]sample, len(h.series))
	for _, s := range list {
		for _, r := range s.Servers {
			key := serverKey{s.ID, r.Address}
			series := h.series[key]
			if series == nil {
				series = make([]sample, 1)
			} else {
				for range passed / sampleEvery {
					series = append(series, series[len(series)-1])
				}
			}
			series[len(series)-1] = sample{r.Active, r.Active + r.Inactive}
			next[key] = series[max(0, len(series)-samples):]
		}
	}
	h.last, h.series = now, next
}

// graph has the outlines of two areas, as SVG paths that end at the right edge.
type graph struct {
	Active, All string
	// Peak is the most connections that the server has had in that time.
	Peak uint32
}

// draw gives each server its graph. Those of a service have one scale, so that they show the balance.
func (h *connectionHistory) draw(s *service) {
	h.mu.Lock()
	defer h.mu.Unlock()
	top := uint32(1)
	for i := range s.Servers {
		r := &s.Servers[i]
		for _, x := range h.series[serverKey{s.ID, r.Address}] {
			r.Graph.Peak, top = max(r.Graph.Peak, x.all), max(top, x.all)
		}
	}
	for i := range s.Servers {
		r := &s.Servers[i]
		series := h.series[serverKey{s.ID, r.Address}]
		r.Graph.Active = area(series, top, func(x sample) uint32 { return x.active })
		r.Graph.All = area(series, top, func(x sample) uint32 { return x.all })
	}
}

// area is empty without connections, so that an idle server's row is not sent again as time passes.
func area(series []sample, top uint32, count func(sample) uint32) string {
	var steps strings.Builder
	level := uint64(0)
	for i, x := range series {
		// Rounded up, so that one connection shows.
		if height := (uint64(count(x))*graphHeight + uint64(top) - 1) / uint64(top); height != level {
			fmt.Fprintf(&steps, "H%dV%d", samples-len(series)+i, graphHeight-height)
			level = height
		}
	}
	if steps.Len() == 0 {
		return ""
	}
	return fmt.Sprintf("M0 %d%sH%dV%[1]dZ", graphHeight, steps.String(), samples)
}

// connections returns the history of a visitor's feed, which is empty if it has none.
func (x *feeds) connections(v visitor) *connectionHistory {
	x.mu.Lock()
	defer x.mu.Unlock()
	if f := x.open[v.feedName()]; f != nil {
		return cmp.Or(f.page.Load().connections, new(connectionHistory))
	}
	return new(connectionHistory)
}
