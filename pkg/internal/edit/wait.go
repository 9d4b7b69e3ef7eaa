package edit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/internal/health"
)

const (
	pollEvery = 100 * time.Millisecond
	// settleLooks is how often in a row nothing must be left to do: results, fail counts
	// and promotion scores arrive one by one.
	settleLooks   = 3
	progressEvery = 10 * time.Second
)

// configuredID strips the number of a clone instance.
func configuredID(id string) string {
	id, _, _ = strings.Cut(id, ":")
	return id
}

// concerned returns the primitives that a proposal is about or makes the cluster touch.
// What was due already, and may be stuck for a reason of its own, does not count.
func (p *Proposal) concerned(before *pengine.Result) map[string]bool {
	ids := map[string]bool{}
	subject, _ := Find(p.Want, p.Subject) // there may be none
	for _, e := range resourcesIn(subject) {
		ids[e.ID()] = true
	}
	due := map[[2]string]bool{}
	for _, a := range before.Graph.Actions {
		due[[2]string{primitiveOf(a), a.Operation}] = true
	}
	if p.Plan != nil {
		for _, a := range p.Plan.Result.Graph.Actions {
			if id := primitiveOf(a); !due[[2]string{id, a.Operation}] {
				ids[id] = true
			}
		}
	}
	delete(ids, "")
	return ids
}

// outstanding lists the operations on these primitives that are planned or under way.
func outstanding(res *pengine.Result, ids map[string]bool) (ops []string) {
	for _, n := range res.Nodes() {
		for _, r := range n.History().First("lrm_resources").All("lrm_resource") {
			for _, op := range r.Children {
				if id := configuredID(r.ID()); ids[id] && n.Online() && op.Get("op-status") == "-1" && op.Get("interval") == "0" {
					ops = append(ops, fmt.Sprintf("%s %s on %s", op.Get("operation"), id, n.Name()))
				}
			}
		}
	}
	unvisited := map[int]*pengine.GraphAction{}
	var visit func(int)
	visit = func(number int) { // after its inputs, which is the order of execution
		a := unvisited[number]
		if a == nil {
			return
		}
		delete(unvisited, number)
		for _, input := range a.Inputs {
			visit(input)
		}
		if id := primitiveOf(a); ids[id] {
			ops = append(ops, fmt.Sprintf("%s %s on %s", a.Operation, id, a.Node))
		}
	}
	for _, a := range res.Graph.Actions {
		unvisited[a.ID] = a
	}
	for _, a := range res.Graph.Actions {
		visit(a.ID)
	}
	return ops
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

// arrived reports whether a document shows the change, and none of the failures that it clears.
func (p *Proposal) arrived(root *cib.Element, before, now map[string][]health.Failure) bool {
	for _, q := range p.Requests {
		for _, f := range before[q.Resource] {
			if (q.Node == "" || strings.EqualFold(q.Node, f.Node)) && slices.Contains(now[q.Resource], f) {
				return false
			}
		}
	}
	return p.Plan == nil || root.Get("epoch") == "" || cib.VersionOf(root).Configuration() != p.Plan.For
}

// await prints progress until the cluster has reacted to a change, and then the outcome.
func (r *Runner) await(ctx context.Context, c *client.Client, p *Proposal) (*health.Report, error) {
	begun := time.Now()
	initial, err := pengine.Schedule(p.Live, begun, pengine.Options{LocalOnly: true})
	if err != nil {
		return nil, err
	}
	ids := p.concerned(initial)
	before, printed, lastPrint := health.Failures(initial), map[string]bool{}, begun
	progress := func(text string) {
		if !printed[text] {
			printed[text], lastPrint = true, time.Now()
			fmt.Fprintln(r.Env.Stdout, " ", text)
		}
	}
	fresh := map[health.Failure]bool{}
	for quiet := 0; quiet < settleLooks; {
		look := time.Now()
		root, err := c.Document(ctx)
		if err != nil {
			return nil, fmt.Errorf("the change is stored, but its outcome is unknown: %w", err)
		}
		res, err := pengine.Schedule(root, look, pengine.Options{LocalOnly: true})
		if err != nil {
			return nil, err
		}
		failures, ops := health.Failures(res), outstanding(res, ids)
		if r.partial { // a plan made from a part of the document is not the cluster's
			ops = busy(ctx, c)
		}
		for id := range ids {
			for _, f := range failures[id] {
				if !slices.Contains(before[id], f) && !fresh[f] {
					if fresh[f] = true; printed[f.Text] {
						return nil, fmt.Errorf("%s keeps failing. The change is stored; fix the cause, then: quorate resource retry %[1]s", id)
					}
					progress(f.Text)
				}
			}
		}
		for _, op := range ops {
			if !r.partial && !strings.HasPrefix(op, "monitor ") && !strings.HasPrefix(op, "notify ") && !strings.HasPrefix(op, "cancel ") {
				progress(op)
			}
		}
		if !p.arrived(root, before, failures) {
			ops = append(ops, "the change to reach this node")
		}
		switch quiet++; {
		case len(ops) == 0:
		case time.Since(begun) > r.Timeout:
			return nil, cli.Exitf(cli.ExitTimeout, "still waiting for %s after %v. The change is stored and the cluster carries on; see quorate status", ops[0], r.Timeout)
		default:
			if quiet = 0; time.Since(lastPrint) > progressEvery {
				progress(fmt.Sprintf("waiting for %s (%s)", ops[0], health.Age(time.Since(begun))))
			}
		}
		time.Sleep(max(pollEvery, 2*time.Since(look))) // a large document costs the daemon too
	}
	return r.outcome(ctx, c, ids)
}

// outcome prints the state of the primitives. It is an error if one should run and does not.
func (r *Runner) outcome(ctx context.Context, c *client.Client, ids map[string]bool) (*health.Report, error) {
	report, err := health.Query(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, x := range report.Resources {
		if ids[x.ID] {
			fmt.Fprintf(r.Env.Stdout, "%s is %s\n", x.ID, x.Summary())
		}
	}
	var failed, causes []error
	for _, f := range report.Findings {
		text := fmt.Errorf("%s\n  fix: %s", f.Text, f.Remedy)
		switch {
		case f.Code == "resource-down" && ids[f.Subject], f.Code == "no-quorum":
			failed = append(failed, text)
		case f.Code == "no-fence-device":
			causes = append(causes, text)
		case ids[f.Subject]:
			fmt.Fprintln(r.Env.Stdout, "note:", text)
		}
	}
	if len(failed) > 0 && len(causes) > 0 {
		failed = causes
	}
	return report, errors.Join(failed...)
}
