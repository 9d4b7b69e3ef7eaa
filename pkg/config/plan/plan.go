// Package plan works out changes of the configuration without making them: a [Plan] with
// what the cluster would then do, and the constraints that move a resource.
package plan

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// agents keeps metadata between the plans of one process.
var agents agentmeta.Catalog

// Plan is a change of the configuration that has not been made, and what it would
// lead to.
type Plan struct {
	// For is the configuration ("0.17") that it was made for.
	For string
	// Differences tell what would change, by id, with secrets masked.
	Differences []cib.Difference
	// Result is what the policy engine makes of the cluster with that change.
	Result *pengine.Result
	// Findings are the mistakes that the change would bring, one sentence each.
	Findings     []string
	patch, after *cib.Element
}

// New works out what would happen if the live document had the configuration of
// another, a <cib> or <configuration>; it is nil if nothing would change. With partial
// the live document is only what an account may read: the result is not checked, which
// the cluster does in any case.
func New(live, want *cib.Element, partial bool) (*Plan, error) {
	p, err := Preview(live, want, partial)
	if p != nil {
		for _, f := range configcheck.Change(context.Background(), live, p.after, &agents) {
			p.Findings = append(p.Findings, f.String())
		}
	}
	return p, err
}

// Preview is [New] without Findings, so that it runs no agent. For both, a configuration that was not
// derived from live must pass through [KeepState] first: the status of a node that it lacks is ignored.
func Preview(live, want *cib.Element, partial bool) (*Plan, error) {
	now := Lasting(live)
	then, err := target(now, want)
	if err != nil {
		return nil, err
	}
	op, err := Change(now, then, "")
	if op == nil || err != nil {
		return nil, err
	}
	op.Unchecked = partial
	after, err := cib.ApplyOp(live, *op)
	if err == nil {
		err = configcheck.Admit(live, after)
	}
	if err != nil {
		return nil, &exitcode.Exit{Code: cib.ExitCode(err), Err: fmt.Errorf("the plan is refused: %w", err)}
	}
	res, err := pengine.Schedule(after, time.Now(), pengine.Options{LocalOnly: true})
	if err != nil {
		return nil, exitcode.Errorf(exitcode.Config, "cib: %w", err)
	}
	return &Plan{For: op.Expect, Differences: Diff(now, then), Result: res, patch: op.XML, after: after}, nil
}

// Want returns the document with the change.
func (p *Plan) Want() *cib.Element { return p.after }

// After returns the document as it would be once the cluster has carried the plan out. A further
// step is planned on that.
func (p *Plan) After() *cib.Element {
	root, _, _ := simulate.Run(p.after, p.Result.Graph, simulate.Options{Now: p.Result.Now, Known: p.Result.Knows})
	return root.WithReplaced(root.First("status"), withoutRestartDigests(root.First("status")))
}

// withoutRestartDigests removes the digests that a simulation leaves outdated.
func withoutRestartDigests(e *cib.Element) *cib.Element {
	if e == nil {
		return nil
	}
	children := make([]*cib.Element, len(e.Children))
	for i, c := range e.Children {
		children[i] = withoutRestartDigests(c)
	}
	return e.WithoutAttr("op-restart-digest").WithChildren(children...)
}

// Sequel returns the transition that follows the plan's without a further cause, if that stops or
// demotes something; else nil. The policy engine does not always reach the end in one.
func (p *Plan) Sequel() *pengine.Result {
	disturbs := func(a *pengine.GraphAction) bool {
		return a.Kind == pengine.RscOp && (a.Operation == "stop" || a.Operation == "demote")
	}
	if !slices.ContainsFunc(p.Result.Graph.Actions, disturbs) {
		return nil
	}
	next, err := pengine.Schedule(p.After(), p.Result.Now, pengine.Options{LocalOnly: true})
	if err != nil || !slices.ContainsFunc(next.Graph.Actions, disturbs) {
		return nil
	}
	return next
}

// Op is the change itself, refused by the cluster if the configuration has moved.
func (p *Plan) Op(why string) cib.Op { return Patch(p.patch, p.For, why) }

// Patch is the edit that applies a patch to one version of the configuration.
func Patch(patch *cib.Element, version, why string) cib.Op {
	return cib.Op{Verb: cib.VerbPatch, XML: patch, Why: why, Expect: version}
}

// target returns the present document with the configuration that is wanted.
func target(now, want *cib.Element) (*cib.Element, error) {
	conf := want
	switch {
	case want.Name == "cib" && want.First("configuration") != nil:
		conf = want.First("configuration")
		if v, ok := want.Lookup("validate-with"); ok {
			now = now.WithAttr("validate-with", v)
		}
	case want.Name != "configuration":
		return nil, exitcode.Errorf(exitcode.DataErr, "cib: <%s> is no configuration: <cib> or <configuration> is expected", want.Name)
	}
	if old := now.First("configuration"); old != nil {
		return now.WithReplaced(old, conf), nil
	}
	return now.WithChild(conf), nil
}

// Change returns the change that makes now like then, or nil if it is.
func Change(now, then *cib.Element, why string) (*cib.Op, error) {
	// A patch that changes any attribute of the root carries them all, the version too.
	p, err := cib.MakePatch(now, cib.WithVersion(then, cib.VersionOf(now)), false)
	if err != nil {
		return nil, exitcode.Errorf(exitcode.DataErr, "cib: %w", err)
	}
	if p == nil {
		return nil, nil
	}
	op := Patch(p, cib.VersionOf(now).Configuration(), why)
	return &op, nil
}

// Lasting leaves out what says something about the moment only.
func Lasting(root *cib.Element) *cib.Element {
	if st := root.First("status"); st != nil {
		root = root.WithReplaced(st, nil)
	}
	return root.WithoutAttr("have-quorum").WithoutAttr("dc-uuid")
}

// unversioned leaves out who made a version and its number, too.
func unversioned(root *cib.Element) *cib.Element {
	for _, name := range []string{"admin_epoch", "epoch", "num_updates", "cib-last-written", "update-origin", "update-client", "update-user"} {
		root = root.WithoutAttr(name)
	}
	return Lasting(root)
}

// Diff tells what differs between two configurations, by id and with secrets masked.
func Diff(a, b *cib.Element) []cib.Difference { return mask.Diff(unversioned(a), unversioned(b)) }
