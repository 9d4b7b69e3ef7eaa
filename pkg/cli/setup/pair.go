package setup

import (
	"context"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/edit/hazard"
)

const forcePair = "go on even if that leaves services on two nodes with neither arbiter nor fencing"

// refuseHazards judges the configuration with other voters, as the daemon judges an edit.
func (c *cluster) refuseHazards(ctx context.Context, title string, voters agree.Voters) error {
	var rules []string
	if o := c.status.Observed; o != nil {
		rules = o.Quorum
	}
	if !hazard.IsPair(voters, rules) {
		return nil
	}
	root, err := c.document(ctx)
	if err != nil {
		return err
	}
	before, err := hazard.Read(root, hazard.IsPair(c.voters(), rules))
	if err != nil {
		return err
	}
	after := before
	after.Pair = true
	return (&runner.Runner{Env: c.env, Force: c.force}).Refuse(title, hazard.Added(before, after, nil))
}
