package pengine

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"
)

const (
	unfitPrefix = "lvs-unfit-"
	// unfitID begins the id of a location that comes from such an attribute; the reason follows.
	unfitID = "unfit director: "
)

const (
	// DirectorClone is the id of the clone that runs the directors of quorate lvs.
	DirectorClone = "lvs-directors"
	// NotReadyAttribute is the transient node attribute by which such a director says that
	// addresses should not come to it yet, and why. They do if they would otherwise stop.
	NotReadyAttribute = "lvs-not-ready"
	// notReadyID begins the id of a location that comes from it; the reason follows.
	notReadyID = "director not ready: "
)

// ResumedAttribute is set on a node that has just been paused for long. It receives no address
// that another node can run.
const ResumedAttribute = "#resumed"

// ReleasedAttribute marks the status of a silent member whose quick addresses are gone. What it last reported of them is outdated.
const ReleasedAttribute = "#released"

// resumedID is the id of a location that comes from it.
const resumedID = "the node has just been paused"

// UnfitAttribute names the transient node attribute by which a load-balancing director
// says that another can serve an address better. Its value is the reason. The address
// leaves the node as it does on loss of carrier: only if that stops nothing.
func UnfitAttribute(a netip.Addr) string {
	return unfitPrefix + strings.ReplaceAll(a.String(), ":", ".")
}

// AddressOf returns the address that a resource with this agent type and these parameters
// manages; it is invalid for other resources.
func AddressOf(agent string, param func(name string) string) (a netip.Addr) {
	if isAddressAgent(agent) {
		text, _, _ := strings.Cut(cmp.Or(param("ip"), param("ipv6addr"), param("1")), "/")
		a, _ = netip.ParseAddr(strings.TrimSpace(text))
	}
	return a.Unmap() // as the agents do
}

func isAddressAgent(typ string) bool { return typ == "IPaddr" || typ == "IPaddr2" || typ == "IPv6addr" }

func (s *scheduler) directorBans(n *node) (bans []softBan) {
	var visit func([]*resource)
	visit = func(list []*resource) {
		for _, r := range list {
			if r.isClone() {
				continue
			}
			visit(r.children)
			a := AddressOf(r.typ, func(name string) string { return s.parameters(r, n)[name] })
			if reason := n.attrs[UnfitAttribute(a)]; a.IsValid() && reason != "" && r.is(rManaged) {
				bans = append(bans, softBan{resource: r.id, node: n.uname, id: unfitID + reason, evicts: slices.Contains(r.running, n)})
			} else if a.IsValid() && n.attrs[ResumedAttribute] != "" && r.is(rManaged) && len(r.running) > 0 && !slices.Contains(r.running, n) {
				bans = append(bans, softBan{resource: r.id, node: n.uname, id: resumedID})
			}
		}
	}
	for name := range n.attrs {
		if strings.HasPrefix(name, unfitPrefix) || name == ResumedAttribute {
			visit(s.resources)
			break
		}
	}
	return bans
}

// notReadyBans keeps the addresses of directors from moving to a node whose director is
// not ready, or is only about to start.
func (s *scheduler) notReadyBans(n *node) (bans []softBan) {
	clone := s.rscByID[DirectorClone]
	if clone == nil || !slices.ContainsFunc(clone.children, func(r *resource) bool { return r.assigned == n }) {
		return nil
	}
	reason := n.attrs[NotReadyAttribute]
	starts := !slices.ContainsFunc(clone.children, func(r *resource) bool { return slices.Contains(r.running, n) && !r.is(rStartPending) && !r.is(rFailed) })
	if starts {
		reason = "it is starting"
	}
	if reason == "" {
		return nil
	}
	for _, c := range s.colocations {
		if r := c.dependent; c.primary == clone && r.is(rManaged) && !r.isClone() && !slices.Contains(r.running, n) && (!starts || len(r.running) > 0) {
			bans = append(bans, softBan{resource: r.id, node: n.uname, id: notReadyID + reason, waits: true})
		}
	}
	return bans
}

// Postponement is a move that waits for something on Node to be ready. For is "the director" or "a check".
type Postponement struct{ Node, Reason, For string }

// Postponed returns such moves by the id of the top-level resource.
func (r *Result) Postponed() map[string]Postponement { return r.s.postponed }

// notePostponed records the moves that the plan without bans makes and this one does not.
// No event follows the start of an older director, so the plan is soon made again.
func (s *scheduler) notePostponed(unbanned *scheduler, bans []softBan) {
	for _, b := range bans {
		if !b.waits {
			continue
		}
		first := unbanned.rscByID[b.resource]
		for len(first.children) > 0 {
			first = first.children[0]
		}
		if first.assigned != nil && first.assigned.uname == b.node {
			if s.postponed == nil {
				s.postponed = map[string]Postponement{}
			}
			wait := Postponement{b.node, b.id, "a check"}
			if reason, director := strings.CutPrefix(b.id, notReadyID); director {
				wait.Reason, wait.For = reason, "the director"
			}
			s.postponed[b.resource] = wait
			(&ruleData{now: s.now, changes: &s.nextChange}).noteChange(s.now.Add(time.Second))
		}
	}
}
