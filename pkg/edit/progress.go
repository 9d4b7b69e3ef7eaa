package edit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/health"
)

// Concerned returns the primitives that a proposal is about or makes the cluster touch.
// What was due already, and may be stuck for a reason of its own, does not count.
// before returns the plan without the change, and is called only if that matters.
func (p *Proposal) Concerned(before func() *pengine.Result) map[string]bool {
	ids := map[string]bool{}
	if p.vacated != "" {
		ids = p.Occupants(before())
	}
	subject, _ := Find(p.Want, p.Subject) // there may be none
	if p.global {
		subject = p.Want.Path("configuration", "resources")
	}
	for _, e := range resourcesIn(subject) {
		ids[e.ID()] = true
	}
	for _, id := range p.Touched {
		ids[id] = true
	}
	for _, q := range p.Requests {
		ids[q.Resource] = true
	}
	further := func(a *pengine.GraphAction) bool { return primitiveOf(a) != "" && !ids[primitiveOf(a)] }
	if p.Plan != nil && slices.ContainsFunc(p.Plan.Result.Graph.Actions, further) {
		due := map[[2]string]bool{}
		for _, a := range before().Graph.Actions {
			due[[2]string{primitiveOf(a), a.Operation}] = true
		}
		for _, a := range p.Plan.Result.Graph.Actions {
			if id := primitiveOf(a); !due[[2]string{id, a.Operation}] {
				ids[id] = true
			}
		}
	}
	delete(ids, "")
	return ids
}

// Consequences returns the primitives that the cluster goes on to move once the first steps have had their
// results, as when a node passes its checks again or a database gets its promotion score. It leaves out
// those that were in motion before or have failed, and all once somebody else has changed the configuration.
func (p *Proposal) Consequences(root *cib.Element, before func() *pengine.Result, now *pengine.Result) map[string]bool {
	own := cib.VersionOf(p.Live).Epoch
	if p.Plan != nil {
		own++
	}
	if cib.VersionOf(root).Epoch != own {
		return nil
	}
	ids := inMotion(now)
	if len(ids) == 0 {
		return nil
	}
	for id := range inMotion(before()) {
		delete(ids, id)
	}
	for id, failures := range health.Failures(now) {
		if len(failures) > 0 {
			delete(ids, id)
		}
	}
	return ids
}

// inMotion returns the primitives that are to change their place or role, now or once a node is ready.
func inMotion(res *pengine.Result) map[string]bool {
	all, ids := map[string]bool{}, map[string]bool{}
	for _, instances := range health.Primitives(res) {
		x := instances[0]
		if all[x.XMLID()] = true; len(res.Postponed()) == 0 {
			continue
		}
		for r := x; r.OK(); r = r.Parent() {
			if _, waits := res.Postponed()[r.XMLID()]; waits {
				ids[x.XMLID()], ids[r.XMLID()] = true, true
			}
		}
	}
	for _, op := range Outstanding(res, all) {
		if op.Name != "monitor" && op.Name != "cancel" {
			ids[op.Resource] = true
		}
	}
	return ids
}

// Dependents returns the primitives that the plan stops because the change demotes
// what they need. That they do not run afterwards is no failure of the change.
func (p *Proposal) Dependents() map[string]bool {
	ids := map[string]bool{}
	heldBack := func(e *cib.Element) bool {
		return slices.Contains([]string{"unpromoted", "slave"}, strings.ToLower(Value(e, "meta_attributes", "target-role")))
	}
	if p.Plan == nil || !slices.ContainsFunc(p.ancestors(p.Subject), heldBack) {
		return ids
	}
	for _, r := range casualties(p.Plan.Result) {
		ids[r.ID] = true
	}
	return ids
}

// Operation is an action of an agent.
type Operation struct{ Name, Resource, Node string }

func (o Operation) String() string { return fmt.Sprintf("%s %s on %s", o.Name, o.Resource, o.Node) }

// Outstanding lists the operations on these primitives that are planned or under way.
func Outstanding(res *pengine.Result, ids map[string]bool) (ops []Operation) {
	for _, n := range res.Nodes() {
		for _, r := range n.History().First("lrm_resources").All("lrm_resource") {
			for _, op := range r.Children {
				if id := cib.BaseID(r.ID()); ids[id] && n.Online() && op.Get("op-status") == "-1" && op.Get("interval") == "0" {
					ops = append(ops, Operation{op.Get("operation"), id, n.Name()})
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
		if id := primitiveOf(a); ids[id] && !health.AtItsTime(a) {
			ops = append(ops, Operation{a.Operation, id, a.Node})
		}
	}
	for _, a := range res.Graph.Actions {
		unvisited[a.ID] = a
	}
	for _, a := range res.Graph.Actions {
		visit(a.ID)
	}
	return notificationsLast(ops)
}

// notificationsLast lets a wait be named after its purpose. The history does not show which notifications have
// ended, so the first one of the plan may be that of a healthy node.
func notificationsLast(ops []Operation) []Operation {
	var others, notifications []Operation
	for _, op := range ops {
		if op.Name == "notify" {
			notifications = append(notifications, op)
		} else {
			others = append(others, op)
		}
	}
	return append(others, notifications...)
}

// Arrived reports whether a document shows the change, and none of the failures that it clears.
func (p *Proposal) Arrived(root *cib.Element, before, now map[string][]health.Failure) bool {
	for _, q := range p.Requests {
		for _, f := range before[q.Resource] {
			if (q.Node == "" || strings.EqualFold(q.Node, f.Node)) && slices.Contains(now[q.Resource], f) {
				return false
			}
		}
	}
	return p.Plan == nil || root.Get("epoch") == "" || cib.VersionOf(root).Configuration() != p.Plan.For
}
