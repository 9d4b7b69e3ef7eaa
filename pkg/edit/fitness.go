package edit

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit/hazard"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
)

// arrival is the start or promotion of a primitive on a node.
type arrival struct {
	resource, node string
	promotes       bool
	// replaces tells that the resource gives up that role on another node for it.
	replaces bool
}

// CheckFitness compares a plan with what the nodes have found in their readiness checks, which the
// scheduler heeds only while it has a choice. Every preview uses it. See [Proposal.judge].
func (p *Proposal) CheckFitness(ctx context.Context, c *client.Client) error {
	planned, err := p.ownArrivals()
	if err != nil || len(planned) == 0 {
		return err
	}
	report, err := health.Glance(ctx, c)
	if err != nil {
		return fmt.Errorf("asking whether the nodes are fit: %w", err)
	}
	p.judge(misfits(planned, report))
	return nil
}

// misfits returns the arrivals on nodes that the status calls unfit for them, or silent.
func misfits(planned []arrival, report *health.Report) (out []hazard.Misfit) {
	for _, a := range planned {
		if slices.ContainsFunc(report.Nodes, func(n health.Node) bool { return n.Name == a.node && n.Late }) {
			out = append(out, hazard.Misfit{Resource: a.resource, Node: a.node, Why: "it sends no heartbeats", Replaces: a.replaces})
		}
		for _, o := range report.Obstacles[a.node] {
			if o.Resource == a.resource && (a.promotes || !o.HindersPromotion()) {
				out = append(out, hazard.Misfit{Resource: a.resource, Node: a.node, Why: o.Text, Replaces: a.replaces, LosesWrites: a.replaces && o.Cause == finding.NotReplicating})
			}
		}
	}
	return out
}

// judge objects if a change that must not take anything down trades a working node for an unfit one, and
// to any switchover to a replica that does not replicate: an agent cannot tell that from a failover.
// Other obstacles are warnings, so that a node can always be taken out of service.
func (p *Proposal) judge(list []hazard.Misfit) {
	for _, m := range list {
		to, text := &p.Warnings, fmt.Sprintf("%s would go to %s, which is unfit for it: %s", cmp.Or(m.Resource, hiddenResource), cmp.Or(m.Node, "another node"),
			cmp.Or(m.Why, "an account that may read everything sees why"))
		switch {
		case m.LosesWrites:
			to, text = &p.Objections, fmt.Sprintf("%s. Its promotion could lose acknowledged writes; repair it and run quorate doctor, or move %s to another node", text, cmp.Or(m.Resource, "it"))
		case m.Replaces && p.Guarded:
			to, text = &p.Objections, text+"; after a repair, quorate doctor checks it again"
		}
		if !slices.Contains(*to, text) {
			*to = append(*to, text)
		}
	}
}

// ownArrivals leaves out those that the cluster is about to make without the change, and the resources
// that are new or get other parameters: no node has checked those.
func (p *Proposal) ownArrivals() ([]arrival, error) {
	if p.Plan == nil {
		return nil, nil
	}
	planned := slices.DeleteFunc(arrivals(p.Plan.Result), func(a arrival) bool {
		old, err := Find(p.Live, a.resource)
		now, _ := Find(p.Want, a.resource)
		return err != nil || !a.promotes && !slices.Equal(Pairs(old, "instance_attributes"), Pairs(cmp.Or(now, old), "instance_attributes"))
	})
	if len(planned) == 0 {
		return nil, nil
	}
	anyway, err := pengine.Schedule(p.Live, p.Plan.Result.Now, pengine.Options{LocalOnly: true})
	if err != nil {
		return nil, err
	}
	due := arrivals(anyway)
	return slices.DeleteFunc(planned, func(a arrival) bool { return slices.Contains(due, a) }), nil
}

func arrivals(res *pengine.Result) (out []arrival) {
	left := map[[2]string][]string{} // nodes, by resource and operation
	for _, a := range res.Graph.Actions {
		key := [2]string{primitiveOf(a), a.Operation}
		left[key] = append(left[key], a.Node)
	}
	opposite := map[string]string{"start": "stop", "migrate_from": "stop", "promote": "demote"}
	for _, a := range res.Graph.Actions {
		if id := primitiveOf(a); id != "" && opposite[a.Operation] != "" {
			elsewhere := slices.ContainsFunc(left[[2]string{id, opposite[a.Operation]}], func(node string) bool { return node != a.Node })
			out = append(out, arrival{id, a.Node, a.Operation == "promote", elsewhere})
		}
	}
	return out
}
