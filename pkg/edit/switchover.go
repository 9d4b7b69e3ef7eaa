package edit

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
)

// promotion is a primitive and the node on which it is to be promoted.
type promotion struct{ resource, node string }

// CheckSwitchovers objects to a change that replaces a primary with a replica that does not replicate.
// An agent cannot refuse that, because it cannot tell a planned switchover from a failover.
func (p *Proposal) CheckSwitchovers(ctx context.Context, c *client.Client) error {
	planned, err := p.ownSwitchovers()
	if err != nil || len(planned) == 0 {
		return err
	}
	report, err := health.Glance(ctx, c)
	if err != nil {
		return fmt.Errorf("asking whether the replicas are fit: %w", err)
	}
	for _, f := range report.Findings {
		if f.Is(finding.Unfit.Because(finding.NotReplicating)) && slices.Contains(planned, promotion{f.Subject, f.Object}) {
			p.Objections = append(p.Objections, fmt.Sprintf("%s. Its promotion could lose acknowledged writes; repair it and run quorate doctor, or move %s to another node", f.Text, f.Subject))
		}
	}
	return nil
}

// ownSwitchovers leaves out those that the cluster is about to make without the change.
func (p *Proposal) ownSwitchovers() ([]promotion, error) {
	if p.Plan == nil {
		return nil, nil
	}
	planned := switchovers(p.Plan.Result)
	if len(planned) == 0 {
		return nil, nil
	}
	anyway, err := pengine.Schedule(p.Live, p.Plan.Result.Now, pengine.Options{LocalOnly: true})
	if err != nil {
		return nil, err
	}
	due := switchovers(anyway)
	return slices.DeleteFunc(planned, func(x promotion) bool { return slices.Contains(due, x) }), nil
}

// switchovers returns the promotions of a transition that also demotes the resource on another node.
func switchovers(res *pengine.Result) (out []promotion) {
	demoted := map[string]string{}
	for _, a := range res.Graph.Actions {
		if id := primitiveOf(a); id != "" && a.Operation == "demote" {
			demoted[id] = a.Node
		}
	}
	for _, a := range res.Graph.Actions {
		id := primitiveOf(a)
		if from, ok := demoted[id]; ok && a.Operation == "promote" && a.Node != from {
			out = append(out, promotion{id, a.Node})
		}
	}
	return out
}
