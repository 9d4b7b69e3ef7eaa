package events

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/finding"
)

// mostFaults is how many lasting faults have an entry at one time, so that they do not displace the incidents.
const mostFaults = 20

// ofIncidents are the findings that say what an incident already does.
var ofIncidents = []*finding.Kind{finding.NodeDown, finding.NodeLate, finding.NoQuorum, finding.QuorumLost, finding.Silent, finding.ResourceDown, finding.ResourceFailed,
	finding.ResourcePending, finding.NotPromoted, finding.FencingWaits, finding.Unreleased}

// Faults returns the entries that bring a log up to date with the findings, which are sorted by level: one for
// each fault that has come, and a revision for each that has gone. The log is all its state, so any node can go on with it.
func Faults(node string, log []Entry, found finding.List, now time.Time) (out []Entry) {
	var open, past []Entry
	for _, e := range slices.Backward(log) {
		switch {
		case !e.Fault || len(e.Findings) != 1:
		case !e.Unfinished:
			past = append(past, e)
		case slices.ContainsFunc(found, e.about):
			open = append(open, e)
		default:
			e.Revision, e.Unfinished, e.Seconds = e.Revision+1, false, now.Sub(e.Time).Round(time.Second).Seconds()
			out = append(out, e)
		}
	}
	for i, f := range found {
		same := func(e Entry) bool { return e.about(f) }
		if !f.IsFault() || f.Is(ofIncidents...) || len(open) >= mostFaults || slices.ContainsFunc(open, same) {
			continue
		}
		f.Text, f.Remedy, f.Operations = shorten([]string{mask.Masker{}.Text(f.Text)})[0], "", nil
		e := Entry{ID: fmt.Sprintf("%s-%x-fault-%d", node, now.UnixMicro(), i), Revision: 1, Time: now, Node: node,
			Causes: []string{string(f.Level) + ": " + f.Text}, Fault: true, Findings: finding.List{f}, Unfinished: true}
		if k := slices.IndexFunc(past, func(p Entry) bool { return slices.Equal(p.Causes, e.Causes) }); k >= 0 {
			e = e.repeating(past[k])
		}
		open, out = append(open, e), append(out, e)
	}
	return out
}

func (e Entry) about(f finding.Finding) bool { return e.Findings[0].Key() == f.Key() }
