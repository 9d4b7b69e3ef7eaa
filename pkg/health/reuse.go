package health

import (
	"encoding/json"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
)

const (
	// longestReuse bounds the age of any report.
	longestReuse = 10 * time.Minute
	// agingReuse bounds that of one with a finding whose text or level follows the clock.
	agingReuse = time.Minute
)

var seed = maphash.MakeSeed()

// Key is equal, within one process, for inputs that give the same report of one document
// before [Report.Until]. It leaves out only what is known to be mere measurement, so a new
// field of a status counts.
func (in Input) Key() uint64 {
	var h maphash.Hash
	h.SetSeed(seed)
	enc := json.NewEncoder(&h) // a hash takes everything, and a status can be encoded
	for _, st := range in.statuses() {
		_ = enc.Encode(withoutMeasurements(*st))
		_ = enc.Encode(Countdown(st, in.Now))
	}
	if in.Local != nil {
		for _, m := range in.Local.View.Members {
			_ = enc.Encode([]bool{in.justFenced(m.Name), in.Silent[m.Name] > 0, in.Silent[m.Name] >= longSilence})
		}
	}
	return h.Sum64()
}

func withoutMeasurements(st client.Status) client.Status {
	var none client.Status
	st.State, st.Beats, st.Dropped, st.Repeats, st.Lease = "", none.Beats, nil, none.Repeats, ccm.LeaseState{Exclusion: st.Lease.Exclusion}
	st.Peers = slices.Clone(st.Peers)
	for i, p := range st.Peers {
		st.Peers[i].Links = nil
		for _, l := range p.Links {
			st.Peers[i].Links = append(st.Peers[i].Links, ccm.LinkStatus{Name: l.Name, Up: l.Up, Silence: max(-1, min(l.Silence, 0))})
		}
	}
	if st.Observed == nil {
		return st
	}
	o := *st.Observed
	st.Observed, o.Links.Gossip = &o, maps.Clone(o.Links.Gossip)
	for name, g := range o.Links.Gossip {
		if g.ClockOffset.Abs() <= maxClockOffset {
			g.ClockOffset = 0
		} else {
			g.ClockOffset = g.ClockOffset.Round(time.Second)
		}
		o.Links.Gossip[name] = g
	}
	if o.Readiness != nil && !o.Readiness.At.IsZero() {
		o.Readiness = new(*o.Readiness)
		o.Readiness.At = time.Unix(1, 0)
	}
	return st
}

// expires brings the end of the report forward. The zero time is never.
func (a *assessment) expires(at time.Time) {
	if !at.IsZero() && at.Before(a.Until) {
		a.Until = at
	}
}

// ageFindings ends the report soon if it has a finding that follows the clock.
func (a *assessment) ageFindings() {
	for _, f := range a.Findings {
		if f.Planned || f.Is(finding.NodeLate, finding.ResourceFailed, finding.ResourcePending, finding.ResourceDown, finding.FenceLoop, finding.FenceTestFailed) {
			a.expires(a.Now.Add(agingReuse))
		}
	}
}
