// Package outcome waits for the cluster to carry a change out, for the commands and the console.
package outcome

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

const (
	pollEvery = 100 * time.Millisecond
	// settleLooks is how often in a row nothing must be left to do: results, fail counts
	// and promotion scores arrive one by one.
	settleLooks   = 3
	progressEvery = 10 * time.Second
)

// Watch is how a change is followed.
type Watch struct {
	// Progress gets a line for each operation, and Result the state of the resources in the end.
	Progress, Result io.Writer
	Timeout          time.Duration
	// Partial tells that the account may read only a part of the document.
	Partial bool
}

// Await prints the operations that succeed or fail until the cluster has reacted to a
// change, and then the outcome.
func (w Watch) Await(ctx context.Context, c *client.Client, p *edit.Proposal) (*health.Report, error) {
	begun := time.Now()
	initial, err := pengine.Deferred(p.Live, begun, pengine.Options{LocalOnly: true})
	if err != nil {
		return nil, err
	}
	ids := p.Concerned(initial)
	printed, lastPrint := map[string]bool{}, begun
	progress := func(text string) {
		if !printed[text] {
			printed[text], lastPrint = true, time.Now()
			fmt.Fprintln(w.Progress, " ", text)
		}
	}
	journal := edit.NewJournal(p, ids)
	fresh := map[health.Failure]bool{}
	var before, failures map[string][]health.Failure
	// A change that sets nothing in motion has no results to wait for, only the DC's word that it is idle.
	acts := w.Partial || len(p.Requests) > 0 || p.Plan != nil && len(edit.Outstanding(p.Plan.Result, ids)) > 0
	if !acts {
		AwaitStarts(ctx, c)
	}
	lastBusy := begun
	var settled *cib.Element // the last document, if no result can follow it
	for quiet := 0; ; {
		look := time.Now()
		root, err := c.Document(ctx)
		if err != nil {
			return nil, fmt.Errorf("the change is stored, but its outcome is unknown: %w", err)
		}
		res, err := pengine.Schedule(root, look, pengine.Options{LocalOnly: true})
		if err != nil {
			return nil, err
		}
		maps.Copy(ids, p.Occupants(res))
		if !w.Partial {
			maps.Copy(ids, p.Consequences(root, initial, res))
		}
		for _, op := range journal.Read(root) {
			progress(op.String())
			acts = true
		}
		if failures = health.Failures(res); before == nil && len(failures) > 0 {
			before = health.Failures(initial())
		}
		for id := range ids {
			for _, f := range failures[id] {
				// The text of an old failure changes with the parameters that it quotes.
				old := func(b health.Failure) bool { return b.Node == f.Node && b.At.Equal(f.At) && b.Call == f.Call }
				if !slices.ContainsFunc(before[id], old) && !fresh[f] {
					if fresh[f] = true; printed[f.Text] && !f.Tolerated() {
						return nil, fmt.Errorf("%s keeps failing. The change is stored; fix the cause, then: quorate resource retry %[1]s", id)
					}
					progress(f.Text)
				}
			}
		}
		var ops []string
		if w.Partial { // a plan made from a part of the document is not the cluster's
			ops = busy(ctx, c)
		} else {
			outstanding := edit.Outstanding(res, ids)
			journal.Expect(outstanding)
			for _, n := range res.Nodes() { // the plan does not show that a takeover waits for this
				if len(outstanding) > 0 && !n.Online() && n.Unclean() {
					ops = append(ops, fmt.Sprintf("%s, or for proof that the lost node %s has stopped its resources", outstanding[0], n.Name()))
				}
			}
			for _, op := range append(p.Incoming(res), outstanding...) {
				ops = append(ops, op.String())
			}
			ops = append(ops, dueProbes(res, p.Vacates)...)
			ops = append(ops, lostStops(res, ids)...)
			ops = append(ops, doubtedStops(res, p.Stops, p.Vacates)...)
			for id, wait := range res.Postponed() {
				if ids[id] || id == p.Subject {
					ops = append(ops, wait.For+" on "+wait.Node)
					progress(fmt.Sprintf("waiting for %s on %s: %s", wait.For, wait.Node, plain.Line(wait.Reason)))
				}
			}
		}
		acts = acts || len(ops)+len(fresh) > 0
		if !p.Arrived(root, before, failures) {
			ops = append(ops, "the change to reach this node")
		}
		if len(ops) == 0 && look.Sub(begun) < startsShow { // a start that has just begun is not in the status yet
			ops = busy(ctx, c)
		}
		if len(ops) == 0 {
			st, err := c.Status(ctx)
			if err != nil {
				return nil, fmt.Errorf("the change is stored, but its outcome is unknown: %w", err)
			}
			ops = unjoined(st)
		}
		if len(ops) > 0 {
			lastBusy = look
		} else if look.Sub(lastBusy) < directorNews {
			ops = outdatedReports(root, res, ids)
		}
		switch quiet++; {
		case len(ops) == 0:
		case time.Since(begun) > w.Timeout:
			return nil, exitcode.Errorf(exitcode.Timeout, "still waiting for %s after %v. The change is stored and the cluster carries on; see quorate status", ops[0], w.Timeout)
		default:
			if quiet = 0; time.Since(lastPrint) > progressEvery {
				progress(fmt.Sprintf("waiting for %s (%s)", ops[0], health.Age(time.Since(begun))))
			}
		}
		if quiet > 0 && !acts {
			settled = root
			break
		}
		if quiet == settleLooks {
			break
		}
		time.Sleep(max(pollEvery, 2*time.Since(look))) // a large document costs the daemon too
	}
	if slices.ContainsFunc(p.Requests, func(req *client.Request) bool { return req.Verb == client.VerbCleanup }) {
		recheck(ctx, c, ids)
	}
	report, err := w.outcome(ctx, c, settled, ids, p.Dependents())
	if err != nil {
		return report, err
	}
	for _, x := range report.Resources {
		if p.Stops != "" && x.Within(p.Stops) && len(x.Nodes)+len(x.Unreleased) > 0 {
			return report, fmt.Errorf("%s has not stopped. The change is stored, and takes effect when it can; see: quorate why %[1]s", x.ID)
		}
		for _, f := range failures[x.ID] { // a clone with other instances is not down
			if f.OfStop() && (fresh[f] || p.Vacates(f.Node)) && slices.Contains(x.Nodes, f.Node) {
				return report, fmt.Errorf("%s has not stopped on %s. The change is stored; fix the cause, then: quorate resource retry %[1]s", x.ID, f.Node)
			}
		}
	}
	return report, nil
}

// dueProbes returns the probes on some nodes. After a restart of the daemon or a
// refresh, the status shows nothing there until they have ended.
func dueProbes(res *pengine.Result, on func(node string) bool) (ops []string) {
	for _, a := range res.Graph.Actions {
		if a.Primitive != nil && on(a.Node) && strings.HasSuffix(a.Key, "_monitor_0") {
			ops = append(ops, fmt.Sprintf("the probe of %s on %s", a.Primitive.ID, a.Node))
		}
	}
	for _, instances := range health.Primitives(res) { // the plan leaves out a probe that is under way
		for _, node := range instances[0].ForgottenOn() {
			if on(node) {
				ops = append(ops, fmt.Sprintf("the probe of %s on %s", instances[0].XMLID(), node))
			}
		}
	}
	return ops
}

// lostStops returns the stops that lost nodes owe. The plan shows none of them, and no takeover
// either while no member can run the resource. A clone that is to run does not wait for one instance.
func lostStops(res *pengine.Result, ids map[string]bool) (ops []string) {
	for _, instances := range health.Primitives(res) {
		x, lost := instances[0], health.Unreleased(instances)
		if ids[x.XMLID()] && len(lost) > 0 && (len(instances) == 1 || x.Orphan() || strings.EqualFold(x.Meta()["target-role"], "Stopped")) {
			ops = append(ops, fmt.Sprintf("the stop of %s on %s, which is lost", x.XMLID(), strings.Join(lost, ", ")))
		}
	}
	return ops
}

// doubtedStops returns the proofs that lost nodes owe because the DC does not know whether they run
// a part of the resource, or anything if they are to be vacated. The status does not show that doubt
// once the resource is disabled.
func doubtedStops(res *pengine.Result, id string, vacates func(node string) bool) (ops []string) {
	for _, n := range res.Nodes() {
		if id == "" && !vacates(n.Name()) || n.Online() || !n.Unclean() {
			continue
		}
		unknown := map[string]bool{}
		for _, e := range n.State().Path("lrm", "lrm_resources").All("lrm_resource") {
			unknown[e.ID()] = e.Get(pengine.UnreleasedAttribute) != ""
		}
		for _, instances := range health.Primitives(res) {
			if x := instances[0].XMLID(); unknown[x] && (vacates(n.Name()) || health.Describe(instances).Within(id)) {
				ops = append(ops, fmt.Sprintf("proof that %s does not run on %s, which is lost", x, n.Name()))
			}
		}
	}
	return ops
}

// unjoined returns a line while the DC gathers the members' reports: the status is not current until then.
func unjoined(st *client.Status) []string {
	gathering := []controller.State{controller.PendingState, controller.Election, controller.Integration}
	if st.View.Quorum && slices.Contains(gathering, controller.State(st.State)) {
		return []string{"all members to report what they run"}
	}
	return nil
}

// startsShow is a little longer than the DC takes to show a start that is under way.
const startsShow = 1300 * time.Millisecond

// AwaitStarts returns when the status shows the starts that have begun. A plan made before
// that would take their resources for stopped.
func AwaitStarts(ctx context.Context, c *client.Client) {
	for begun := time.Now(); busy(ctx, c) != nil && time.Since(begun) < startsShow; {
		time.Sleep(time.Millisecond + time.Since(begun)/10) // most transitions are over in a moment
	}
}

// busy returns a line unless the DC is known to be idle.
func busy(ctx context.Context, c *client.Client) []string {
	if st, err := c.Status(ctx); err == nil {
		if r, err := c.Do(ctx, &client.Request{Verb: client.VerbController, Node: st.View.DC}); err == nil && r.Text == "S_IDLE" {
			return nil
		}
	}
	return []string{"the cluster's actions"}
}

// recheck has the nodes repeat the readiness checks that have found a fault of some resources, because
// a retry follows a repair. For an account that may not ask for that, the last results stand.
func recheck(ctx context.Context, c *client.Client, ids map[string]bool) {
	report, err := health.Glance(ctx, c)
	if err != nil {
		return // the outcome reports it
	}
	for _, n := range report.Nodes {
		if slices.ContainsFunc(report.Obstacles[n.Name], func(o finding.Obstacle) bool { return ids[o.Resource] }) ||
			slices.ContainsFunc(report.Findings, func(f finding.Finding) bool { return f.FromCheck && f.Subject == n.Name && ids[f.Object] }) {
			_, _ = c.Do(ctx, &client.Request{Verb: client.VerbInspect, Node: n.Name})
		}
	}
}

// outcome prints the state of the primitives. It is an error if one should run and does not,
// unless it is among the dependents of what the user has demoted. root is as for [health.GlanceAt].
func (w Watch) outcome(ctx context.Context, c *client.Client, root *cib.Element, ids, dependents map[string]bool) (*health.Report, error) {
	report, err := health.GlanceAt(ctx, c, root)
	if err != nil {
		return nil, err
	}
	for _, x := range report.Resources {
		if ids[x.ID] {
			fmt.Fprintf(w.Result, "%s is %s\n", x.ID, x.Summary())
		}
	}
	var failed, causes []error
	for _, f := range report.Findings {
		text := errors.New(f.Text)
		if f.Remedy != "" {
			text = fmt.Errorf("%s\n  fix: %s", f.Text, f.Remedy)
		}
		switch {
		case f.Is(finding.ResourceDown) && ids[f.Subject] && !dependents[f.Subject], f.Is(finding.NoQuorum):
			failed = append(failed, text)
		case f.Is(finding.NoFenceDevice):
			causes = append(causes, text)
		case ids[f.Subject]:
			fmt.Fprintln(w.Result, "note:", text)
		}
	}
	if len(failed) > 0 && len(causes) > 0 {
		failed = causes
	}
	return report, errors.Join(failed...)
}
