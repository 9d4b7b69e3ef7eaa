package rollout

import (
	"context"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/edit/hazard"
)

// isPair reports whether the voters are two nodes that each go on alone.
func (c *Cluster) isPair(voters agree.Voters) bool {
	var rules []string
	if o := c.Status.Observed; o != nil {
		rules = o.Quorum
	}
	return hazard.IsPair(voters, rules)
}

// refuseHazards judges the configuration with other voters, as the daemon judges an edit.
func (c *Cluster) refuseHazards(ctx context.Context, title string, voters agree.Voters) error {
	if !c.isPair(voters) {
		return nil
	}
	root, err := c.Document(ctx)
	if err != nil {
		return err
	}
	before, err := hazard.Read(root, c.isPair(c.Voters()))
	if err != nil {
		return err
	}
	after := before
	after.Pair = true
	return (&runner.Runner{Env: c.Env, Force: c.Force}).Refuse(title, hazard.Added(before, after, nil))
}
