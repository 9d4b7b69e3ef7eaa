package crmresource

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// secondCopy says why another node may have a primitive in the role that the command would give it
// here, if only one node may have that role. Otherwise it is "".
func (c *call) secondCopy(r pengine.Resource) string {
	sole, limited := exclusion.SoleOf(r)
	if !limited || c.command != "force-promote" && (c.command != "force-start" || sole.Promoted) {
		return ""
	}
	if node := ownerElsewhere(r.Outermost(), r.XMLID(), sole.Promoted); node != "" {
		return "the cluster has it active on " + node
	}
	if c.root.Get("have-quorum") != "1" {
		return "this node has no quorum, and does not know what runs elsewhere"
	}
	for _, n := range c.status.Nodes() {
		joining := !n.Online() && n.State().Get("in_ccm") == "true"
		switch {
		case n.Name() == self():
		case n.Unclean() || joining || slices.Contains(r.UnknownOn(), n.Name()):
			return "it is not known what runs on " + n.Name()
		case slices.ContainsFunc(n.Running(), func(x pengine.Resource) bool { return x.Orphan() && x.Agent() == r.Agent() && x.XMLID() != r.XMLID() }):
			return "it may still run on " + n.Name() + " under a former name"
		}
	}
	return c.plannedElsewhere(r.XMLID(), actions[c.command])
}

// ownerElsewhere names another node on which an instance of a primitive is active, or promoted if that is asked for.
func ownerElsewhere(r pengine.Resource, id string, promoted bool) string {
	for _, child := range r.Children() {
		if node := ownerElsewhere(child, id, promoted); node != "" {
			return node
		}
	}
	if r.XMLID() != id || promoted && !r.Promoted() {
		return ""
	}
	for _, n := range r.Running() {
		if n.Name() != self() && r.ActiveOn(n) {
			return n.Name()
		}
	}
	return ""
}

// plannedElsewhere says that the cluster has yet to probe a primitive on another node, or is going to run an operation there.
func (c *call) plannedElsewhere(id, operation string) (risk string) {
	plan, err := schedule(c.root, pengine.Options{LocalOnly: true})
	if err != nil {
		return "the plan of the cluster is not known: " + err.Error()
	}
	for _, a := range plan.Graph.Actions {
		switch {
		case a.Primitive == nil || cib.BaseID(a.Primitive.ID) != id || a.Node == self():
		case strings.HasSuffix(a.Key, "_monitor_0"):
			return "it has not been probed on " + a.Node + " yet"
		case a.Operation == operation:
			risk = "the cluster is going to " + operation + " it on " + a.Node
		}
	}
	return risk
}
