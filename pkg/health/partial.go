package health

import (
	"slices"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/finding"
)

func (in Input) partial() bool { return in.Local != nil && in.Local.Partial }

// unseen reports whether the view may lack the history of a resource on some member, where it
// might then be running. Probes give every resource a history on every member.
func (a *assessment) unseen(id string) bool {
	if !a.partial() {
		return false
	}
	if a.histories == nil {
		a.histories = map[[2]string]bool{}
		for _, state := range a.Root.First("status").All("node_state") {
			for _, rsc := range state.Path("lrm", "lrm_resources").All("lrm_resource") {
				if name := cib.BaseID(rsc.ID()); rsc.First("lrm_rsc_op").Get("rc-code") != "" {
					a.histories[[2]string{state.Get("uname"), name}] = true
				}
			}
		}
	}
	members := a.Local.View.Members
	return len(members) == 0 || slices.ContainsFunc(members, func(m ccm.Member) bool { return !a.histories[[2]string{m.Name, id}] })
}

// keepToView removes the conclusions that rest on what is absent, because it may only be hidden.
func (a *assessment) keepToView() {
	seen := map[string]bool{}
	for _, state := range a.Root.First("status").All("node_state") {
		seen[state.Get("uname")] = true
	}
	a.Nodes = slices.DeleteFunc(a.Nodes, func(n Node) bool { return !n.Arbiter && !seen[n.Name] })
	a.DCUnknown = a.DC == "" && len(a.Local.View.Members) == 0
	a.FencingUnknown = a.Root.Path("configuration", "crm_config") == nil
	a.Findings = slices.DeleteFunc(a.Findings, func(f finding.Finding) bool {
		return f.Is(finding.NoFenceDevice, finding.Unfenceable, finding.UnsafePair) ||
			f.Is(finding.NodeDown) && !slices.ContainsFunc(a.Nodes, func(n Node) bool { return n.Name == f.Subject })
	})
	a.Findings.Add(finding.PartialView)
}
