package crm

import (
	"cmp"
	"context"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
)

// ownInstance stands for the resource whose agent calls.
const ownInstance = "$OCF_RESOURCE_INSTANCE"

// NewCrmMaster returns the command crm_master, the old way of an agent to say
// its promotion score.
func NewCrmMaster(env *cli.Env) *cobra.Command {
	var resource string
	cmd, c := newCall(env, "crm_master {-G | -v VALUE | -D} [-N NODE] [-l reboot|forever]", "query and change the promotion score of a resource (for agents)",
		`crm_master is crm_attribute --promotion, but that without -l the score is permanent.`,
		func(c *call, ctx context.Context) error { return c.score(ctx, resource, "forever") })
	cli.Abbreviated(cmd)
	cmd.Flags().StringVarP(&resource, "resource", "r", ownInstance, "`ID` of the resource")
	cmd.Flags().StringVarP(&c.set, "set-name", "s", "", "`ID` of the set")
	return cmd
}

// score works on the promotion score of an instance, of this lifetime if no option
// names one. Agents of anonymous clones know themselves by the name without a number.
func (c *call) score(ctx context.Context, instance, lifetime string) error {
	if instance == ownInstance || instance == "" {
		instance = os.ExpandEnv(ownInstance)
	}
	if instance == "" {
		return compat.Usage("-p/--promotion must be called from an OCF resource agent or with a resource ID specified")
	}
	c.name, c.section = "master-"+instance, cmp.Or(c.section, lifetime)
	return c.run(ctx)
}
