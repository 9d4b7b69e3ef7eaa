package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// show prints the difference and what the cluster would do.
func (a *applier) show(ctx context.Context, w *work, p *edit.Proposal) error {
	out, lines := a.Env.Stdout, slices.Clone(w.host.lines)
	if w.Want != w.change.Live {
		lines = append(lines, clusterfile.Diff(ctx, w.change.Live, w.Want, &a.Catalog)...)
	}
	for _, s := range w.secrets {
		if s.what != "" {
			lines = append(lines, edit.DiffLine{Sign: "~", Text: "the stored secret: " + s.what})
		}
	}
	if !a.result.Changed { // else the result keeps the plan of what has been done
		a.result = result{}
	}
	a.shown, a.expected, a.result.Changed, a.result.Removes = true, w.change.Live, a.result.Changed || a.DryRun, w.removed()
	for _, l := range lines {
		a.result.Diff = append(a.result.Diff, l.Sign+" "+l.Text)
		fmt.Fprintln(out, l.Sign, l.Text)
	}
	for _, note := range slices.Concat(w.Notes, p.Notes, w.change.Failbacks()) {
		fmt.Fprintln(out, note)
	}
	a.printKept(w)
	if p.Plan == nil {
		return nil
	}
	title, last := "The cluster would then:", p.Plan
	if w.stops != nil {
		first, then, err := afterStops(w.stops, p)
		if err != nil {
			return err
		}
		a.printActions("Before the removal, the cluster would:", first, w.Want)
		title, last = "After it, the cluster would:", then
	}
	a.printActions(title, last.Result, w.Want)
	if a.printActions("And after that:", last.Sequel(), w.Want); len(a.result.Actions) == 0 {
		fmt.Fprintln(out, "No resource would be started or stopped.")
	}
	return nil
}

func (a *applier) printKept(w *work) {
	for _, note := range w.Kept {
		fmt.Fprintln(a.Env.Stdout, "note:", plain.Line(note))
	}
}

// warnOfFailures keeps a configuration that is as it should be from passing for a cluster that works.
func (a *applier) warnOfFailures(live *cib.Element) error {
	res, err := pengine.Schedule(live, time.Now(), pengine.Options{StatusOnly: true, LocalOnly: true})
	if err != nil {
		return err
	}
	for _, instances := range health.Primitives(res) {
		if r := health.Describe(instances); r.State != health.Running && r.State != health.Disabled && r.State != health.Unmanaged {
			fmt.Fprintf(a.Env.Stderr, "warning: %s is %s; see quorate why %[1]s\n", r.ID, r.State)
		}
	}
	for _, f := range lvs.Findings(lvs.ReadReports(live)) {
		if f.Is(finding.NoRealServer) {
			fmt.Fprintf(a.Env.Stderr, "warning: %s; see quorate lvs status\n", plain.Line(f.Text))
		}
	}
	return nil
}

func (a *applier) printActions(title string, res *pengine.Result, want *cib.Element) {
	if res == nil {
		return
	}
	steps := plan.Steps(res)
	if len(steps) == 0 {
		return
	}
	fmt.Fprintln(a.Env.Stdout, title)
	plan.WriteSteps(a.Env.Stdout, res)
	for _, id := range stoppedPrimaries(res) {
		if _, err := edit.Find(want, id); err == nil {
			fmt.Fprintf(a.Env.Stdout, "note: the promoted instance of %s stops. The scores that its agent then sets decide where it is promoted, which may be another node than this plan shows.\n", id)
		}
	}
	for _, s := range slices.DeleteFunc(steps, func(s pengine.Change) bool { return s.Blocked }) {
		a.result.Actions = append(a.result.Actions, action{strings.ToLower(s.Kind), s.Resource, strings.Join(strings.Fields(s.Details), " "), s.Reason})
	}
}

// stoppedPrimaries returns the primitives whose promoted instance a transition stops.
func stoppedPrimaries(res *pengine.Result) (ids []string) {
	for _, demote := range res.Graph.Actions {
		if demote.Kind != pengine.RscOp || demote.Operation != "demote" || demote.Primitive == nil {
			continue
		}
		id := cib.BaseID(demote.Primitive.ID)
		if !slices.Contains(ids, id) && slices.ContainsFunc(res.Graph.Actions, func(a *pengine.GraphAction) bool {
			return a.Operation == "stop" && a.Node == demote.Node && a.Primitive != nil && a.Primitive.ID == demote.Primitive.ID
		}) {
			ids = append(ids, id)
		}
	}
	return ids
}

// afterStops returns the transition of the stops, and that of the change on the status that they leave.
func afterStops(stops *edit.Change, p *edit.Proposal) (first *pengine.Result, then *plan.Plan, err error) {
	stopped := p.Live
	before, err := plan.Preview(p.Live, stops.Want, false)
	if err != nil {
		return nil, nil, err
	}
	if before != nil { // else they are disabled already, and the change itself shows their stops
		first, stopped = before.Result, before.After()
	}
	second, err := plan.Preview(stopped, p.Want, false)
	if err != nil {
		return nil, nil, err
	}
	return first, second, nil
}
