package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Violation is an invariant that did not hold.
type Violation struct {
	// Rule is I1 to I8 of docs/dev/protocol.md, or the name of another one of
	// docs/dev/simulator.md.
	Rule string
	// At is the virtual time.
	At   time.Duration
	Text string
}

// Error is the sentence.
func (v *Violation) Error() string { return fmt.Sprintf("%s at %s: %s", v.Rule, seconds(v.At), v.Text) }

// Result is what a run came to; those of many runs add up.
type Result struct {
	// Time is the virtual time that passed.
	Time time.Duration
	// Runs and Steps count runs and events; Faults the steps of the scenario that
	// took effect, Skipped those that could not (a crash of what was down).
	Runs, Steps, Faults, Skipped int
	// Views counts views that opened, Changes committed changes, Plans runs of
	// the policy engine, Starts resources that became active, Failovers those
	// that did on another node than before, Readmitted lost disks.
	Views, Changes, Plans, Starts, Failovers, LostDisks int
	// Outages are the times in which a resource was active nowhere, after its
	// first start.
	Outages []time.Duration
	// Settled are the times from the end of the last fault until the cluster was
	// whole.
	Settled []time.Duration
	// Nowhere are resources that the configuration has run nowhere although all nodes
	// are there, and that never ran.
	Nowhere []string
	// Double is for how long two nodes held a resource that only one may have,
	// where the quorum rule (twonodes) or no-quorum-policy allows it, and how often.
	Double  time.Duration
	Doubles int
	// LiedFor and Lied are the same where a fence device had said that one of the two
	// was off, and it was not: no software can tell.
	LiedFor time.Duration
	Lied    int
	// NeedsAdmin counts runs at whose end the stores that were left held no quorum:
	// the cluster waited until a lost disk was put back.
	NeedsAdmin int
	// Excused counts resources held twice because an agent had lied.
	Excused   int
	Violation *Violation
}

// Add adds the numbers of another run; the first violation stays.
func (r *Result) Add(o *Result) {
	r.Time += o.Time
	r.Runs += o.Runs
	r.Steps += o.Steps
	r.Faults += o.Faults
	r.Skipped += o.Skipped
	r.Views += o.Views
	r.Changes += o.Changes
	r.Plans += o.Plans
	r.Starts += o.Starts
	r.Failovers += o.Failovers
	r.LostDisks += o.LostDisks
	r.Outages = append(r.Outages, o.Outages...)
	r.Settled = append(r.Settled, o.Settled...)
	r.Double += o.Double
	for _, name := range o.Nowhere {
		if !slices.Contains(r.Nowhere, name) {
			r.Nowhere = append(r.Nowhere, name)
		}
	}
	r.Doubles += o.Doubles
	r.LiedFor += o.LiedFor
	r.Lied += o.Lied
	r.NeedsAdmin += o.NeedsAdmin
	r.Excused += o.Excused
	if r.Violation == nil {
		r.Violation = o.Violation
	}
}

// middle returns the median and the largest of a list.
func middle(list []time.Duration) (median, worst time.Duration) {
	if len(list) == 0 {
		return 0, 0
	}
	l := slices.Sorted(slices.Values(list))
	return l[len(l)/2], l[len(l)-1]
}

// Summary is the lines a user sees at the end.
func (r *Result) Summary() string {
	om, ow := middle(r.Outages)
	sm, sw := middle(r.Settled)
	round := func(d time.Duration) string { return seconds(d.Round(time.Millisecond)) }
	s := fmt.Sprintf("%.1f simulated hours, %d faults, %d views, %d changes, %d starts, %d failovers\n",
		r.Time.Hours(), r.Faults, r.Views, r.Changes, r.Starts, r.Failovers)
	s += fmt.Sprintf("outage of a resource: median %s, worst %s (%d of them)\n", round(om), round(ow), len(r.Outages))
	if len(r.Settled) > 0 {
		s += fmt.Sprintf("whole again after the last fault: median %s, worst %s (%d runs)\n", round(sm), round(sw), len(r.Settled))
	}
	if len(r.Nowhere) > 0 {
		s += fmt.Sprintf("started nowhere, as the configuration wants it even if all nodes are there (quorate why ID, crm_simulate): %s\n", strings.Join(r.Nowhere, ", "))
	}
	if r.Doubles > 0 {
		s += fmt.Sprintf("two owners, as the quorum rule or no-quorum-policy allows: %d times, %s in all\n", r.Doubles, round(r.Double))
	}
	if r.Lied > 0 {
		s += fmt.Sprintf("two owners because a fence device said \"off\" and did nothing, which no software can tell: %d times, %s in all\n", r.Lied, round(r.LiedFor))
	}
	if r.Excused > 0 {
		s += fmt.Sprintf("two owners because an agent said \"stopped\" and was not: %d times\n", r.Excused)
	}
	if r.NeedsAdmin > 0 {
		s += fmt.Sprintf("needed the administrator: %d times; the disks that were left held no quorum, and a lost one was put back\n", r.NeedsAdmin)
	}
	n := 0
	if r.Violation != nil {
		n = 1
	}
	return s + fmt.Sprintf("violations: %d\n", n)
}
