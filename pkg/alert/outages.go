package alert

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/events"
)

// belated is how long after its end an outage is still news.
const belated = 2 * time.Minute

// isOutage reports whether probes or a director have watched clients fail for some seconds. That is no step of a failover, and need not settle.
func isOutage(f finding.Finding) bool {
	return f.IsFault() && f.Is(finding.PathSilent, finding.PathRefused, finding.PathAbsent, finding.PathHangs, finding.RealServerStalls)
}

// outages is what a [Watch] remembers of them.
type outages struct {
	// first and last are the times of its looks, and seen those at which each outage was last there.
	first, last time.Time
	seen        map[[5]string]time.Time
}

// look reports whether an outage has begun since the last look.
func (o *outages) look(found finding.List, now time.Time) (begun bool) {
	if o.seen == nil {
		o.first, o.seen = now, map[[5]string]time.Time{}
	}
	for _, f := range found {
		if at, known := o.seen[f.Key()]; isOutage(f) {
			begun = begun || !known || at.Before(o.last)
			o.seen[f.Key()] = now
		}
	}
	o.last = now
	maps.DeleteFunc(o.seen, func(_ [5]string, at time.Time) bool { return now.Sub(at) > 2*belated })
	return begun
}

// WithMissed adds to the findings the outages in a log that came and went between two calls of [Watch.Observe].
func (w *Watch) WithMissed(found finding.List, log []events.Entry, now time.Time) finding.List {
	for _, e := range log {
		if !e.Fault || e.Unfinished || len(e.Findings) != 1 || !isOutage(e.Findings[0]) {
			continue
		}
		f, end := e.Findings[0], e.Time.Add(time.Duration(e.Seconds*float64(time.Second)))
		// What ended before this node's first look was for another node to tell.
		if o := w.outages; o.seen == nil || end.Before(o.first) || now.Sub(end).Abs() > belated || !o.seen[f.Key()].Before(e.Time) {
			continue
		}
		if !slices.ContainsFunc(found, func(g finding.Finding) bool { return g.Key() == f.Key() }) {
			f.Text += fmt.Sprintf(" (over after %.0f s)", max(e.Seconds, 1))
			found = slices.Concat(finding.List{f}, found)
		}
	}
	return found
}
