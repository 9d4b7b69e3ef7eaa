package health

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
)

// longestGap is how long after the end of one operation the next is taken to be on its way.
const longestGap = 30 * time.Second

// step is an operation that is under way or has just succeeded.
type step struct{ resource, operation, node string }

func (a *assessment) recentSteps() (out []step) {
	for _, n := range a.res.Nodes() {
		for _, rsc := range n.History().First("lrm_resources").All("lrm_resource") {
			for _, op := range rsc.Children {
				began, _ := strconv.ParseInt(op.Get("last-rc-change"), 10, 64) // what has no time is old
				took, _ := strconv.ParseInt(op.Get("exec-time"), 10, 64)
				ended := op.Get("rc-code") == "0" && began > 0 && a.Now.Sub(time.UnixMilli(1000*began+took)).Abs() < longestGap
				if op.Get("operation") != "monitor" && (ended || op.Get("op-status") == "-1") {
					out = append(out, step{cib.BaseID(rsc.ID()), op.Get("operation"), n.Name()})
				}
			}
		}
	}
	return out
}

// atWork reports whether the cluster is carrying out its plan. A plan alone proves nothing, because the DC may hold it back.
func (a *assessment) atWork(steps []step) bool {
	held := func(f finding.Finding) bool {
		return f.Is(finding.HeldBack, finding.Deadlines, finding.Unreleased, finding.FencingWaits)
	}
	if a.Local == nil || !a.Quorum || a.partial() || slices.ContainsFunc(a.statuses(), func(st *client.Status) bool { return slices.ContainsFunc(st.Findings, held) }) {
		return false
	}
	return len(steps) > 0 || slices.ContainsFunc(a.statuses(), func(st *client.Status) bool {
		return st.State == "S_POLICY_ENGINE" || st.State == "S_TRANSITION_ENGINE"
	})
}

// moves finds the resources that are between two steps of planned work. They are on their way, not down.
func (a *assessment) moves(all [][]pengine.Resource, failures map[string][]Failure) {
	steps := a.recentSteps()
	if !a.atWork(steps) {
		return
	}
	var plan map[[2]string]string
	planned := func(id, operation string) string {
		if plan == nil && a.schedule() != nil {
			plan = map[[2]string]string{}
			for _, x := range a.explained.Graph.Actions {
				if x.Kind == pengine.RscOp && x.Primitive != nil {
					plan[[2]string{cib.BaseID(x.Primitive.ID), x.Operation}] = x.Node
				}
			}
		}
		return plan[[2]string{id, operation}]
	}
	for i, instances := range all {
		r, top := &a.Resources[i], instances[0].Outermost()
		left := func(except string) bool {
			return slices.ContainsFunc(steps, func(s step) bool {
				return s.resource == r.ID && s.node != except && (s.operation == "stop" || s.operation == "demote")
			})
		}
		switch {
		case a.recovers(failures[r.ID]):
		case r.State == Running && top.Promotable() && len(r.Promoted) == 0 && r.Action != promoting && r.Action != starting:
			to := planned(r.ID, "promote")
			if d := a.database(r.ID); d != nil && to == "" && left("") { // a standby gets its score only once it has seen the primary stop
				to = successor(d)
			}
			if to != "" {
				r.Action, r.ActionOn = promoting, []string{to}
			}
		case r.State == Stopped && !a.unprobed(r.ID), r.State == Pending:
			to := planned(r.ID, "start")
			if r.Action == starting && len(r.ActionOn) > 0 {
				to = r.ActionOn[0]
			}
			if to == "" {
				continue
			}
			if len(instances) == 1 && left(to) {
				r.MovingTo = to
			}
			r.State, r.Action = Pending, cmp.Or(r.Action, waiting)
		}
	}
}

// recovers reports whether an operation under way follows a recent failure of the resource or loss of a node.
// Otherwise it is ordinary work within its timeout.
func (a *assessment) recovers(failures []Failure) bool {
	return slices.ContainsFunc(failures, func(f Failure) bool { return !f.Unusable && a.Now.Sub(f.At) < recentFailure }) ||
		slices.ContainsFunc(a.Nodes, func(n Node) bool {
			if n.State != Offline || a.Local == nil {
				return n.State == Unclean
			}
			p := peerOf(a.Local, n.Name)
			return !n.Arbiter && !p.Left && p.Silence() >= 0 && p.Silence() < recentFailure
		})
}
