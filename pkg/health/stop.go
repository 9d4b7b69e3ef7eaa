package health

import (
	"slices"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// StopRefusal returns an error if the members that stay have quorum only with the local node.
// It counts neither on members that are shutting down nor on the silent ones, which may be.
func (in Input) StopRefusal(silent []string) error {
	leaving := in.leaving()
	if costsQuorum(in.Local, in.Members, leaving) || costsQuorum(in.Local, in.Members, slices.Concat(leaving, silent)) {
		return exitcode.Errorf(exitcode.Unsafe, "refused: without %s the other nodes would lose quorum and stop their resources; use --all, or --force", in.Local.Node)
	}
	return nil
}

// leaving returns the members whose daemons are shutting down. A daemon says so before the CIB
// does.
func (in Input) leaving() (names []string) {
	for _, st := range append(slices.Clone(in.Members), in.Local) {
		if st.Observed != nil && st.Observed.Stop == client.StopBegun {
			names = append(names, st.Node)
		}
	}
	for _, state := range in.Root.First("status").All("node_state") {
		for _, set := range state.First("transient_attributes").All("instance_attributes") {
			for _, p := range set.All("nvpair") {
				if p.Get("name") == "shutdown" && p.Get("value") != "" && p.Get("value") != "0" && in.Local.View.Has(state.Get("uname")) {
					names = append(names, state.Get("uname"))
				}
			}
		}
	}
	return names
}

// costsQuorum reports whether the members that stay have a majority only with this node. One
// of two voters carries on alone, unless its ping nodes are dead.
func costsQuorum(st *client.Status, members []*client.Status, leaving []string) bool {
	stays := func(m ccm.Member) bool { return m.Name != st.Node && !slices.Contains(leaving, m.Name) }
	voters, total, left := 0, 0, 0
	for _, e := range st.Electorate {
		voters, total = voters+min(e.Votes, 1), total+e.Votes
		present := st.View.Has(e.Name) || e.Arbiter && slices.ContainsFunc(st.Peers, func(p ccm.PeerStatus) bool { return p.Name == e.Name && p.Status == "active" })
		if present && e.Counts && e.Name != st.Node && !slices.Contains(leaving, e.Name) {
			left += e.Votes
		}
	}
	vetoed := 2*left <= total && slices.ContainsFunc(members, func(m *client.Status) bool { return m.Node != st.Node && PingNodesDead(m) })
	return st.View.Quorum && !slices.Contains(leaving, st.Node) && slices.ContainsFunc(st.View.Members, stays) &&
		(vetoed || voters > 2 && (2*left <= total || st.Indispensable))
}
