package crm

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
)

// standby is the attribute that takes a node out of service.
const standby = "standby"

// NewCrmStandby returns the command crm_standby.
func NewCrmStandby(env *cli.Env) *cobra.Command {
	cmd, c := newCall(env, "crm_standby {-G | -v on|off | -D} [-N NODE] [-l forever|reboot]", "take a node out of service, or back into it",
		`crm_standby moves the resources of a node away (-v on) and lets it run resources again
(-v off). Without -N it means this node. With -l reboot the state vanishes when the node
leaves the cluster; without -l, -G and -D mean both lifetimes.`, (*call).standby)
	c.name = standby
	cli.Abbreviated(cmd)
	return cmd
}

func (c *call) standby(ctx context.Context) error {
	if _, err := cib.ParseBool(c.value); c.verb == update && err != nil {
		return compat.Usage("Please specify 'true' or 'false' with -v, not %q", c.value)
	}
	if c.section != "" {
		return c.run(ctx)
	}
	doc, err := source.Load(ctx, c.t.Env, source.Source{NoHistory: true})
	if err != nil {
		return err
	}
	c.section = "forever"
	permanent, err := c.place(ctx, doc)
	if err != nil {
		return err
	}
	id, name := nodeID(doc.Root, permanent.node)
	transient := statusPlace(doc.Root, id, name, false)
	switch c.verb {
	case update:
		return c.update(ctx, doc, permanent)
	case remove:
		// A node that is down has no transient attribute, and nobody to delete one.
		if err := c.remove(ctx, doc, permanent); err != nil || len(c.values(ctx, doc, transient)) == 0 {
			return err
		}
		return c.remove(ctx, doc, transient)
	}
	if len(c.values(ctx, doc, permanent)) > 0 {
		return c.print(ctx, doc, permanent)
	}
	c.fallback = new("off")
	return c.print(ctx, doc, transient)
}
