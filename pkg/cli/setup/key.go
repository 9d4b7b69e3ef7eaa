package setup

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/cli/rollout"
)

// NewKey returns "quorate key".
func NewKey(env *cli.Env) *cobra.Command {
	c := newCluster(env)
	var reference string
	var without []string
	rotate := &cobra.Command{
		Use:   "rotate",
		Short: "replace the key on all nodes and arbiters",
		Long: `rotate gives every node and arbiter a new key, has them send with it, and then has them
delete the old one. Nothing restarts. The new key is in /etc/ha.d/authkeys.

While a node is down, the old key stays in use, so that the node can come back; the
rotation then ends by itself. --without ends it now and locks that node out.
If a rotation is under way, rotate goes on with it.`,
		Example: "  quorate key rotate\n  quorate key rotate --authkey file:///root/new.key\n  quorate key rotate --without carol",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.rotateKey(cmd.Context(), reference, lowered(without))
		},
	}
	f := rotate.Flags()
	f.StringVar(&reference, "authkey", "", "a `REFERENCE` to the new key, file:///PATH or env://NAME (default: a random key)")
	f.StringSliceVar(&without, "without", nil, "do not wait for this `NODE`, which is down")
	f.BoolVarP(&c.dryRun, "dry-run", "n", false, "check, and change nothing")
	f.BoolVar(&c.Force, "force", false, "go back to a key that has been replaced")
	key := &cobra.Command{Use: "key", Short: "rotate the cluster's key"}
	key.AddCommand(rotate)
	return key
}

func (c *cluster) rotateKey(ctx context.Context, reference string, without []string) error {
	keys, err := admin.ReadClusterKey(nil, reference, ".")
	if err != nil {
		return err
	}
	if _, _, err := c.open(ctx); err != nil {
		return err
	}
	p := rollout.Plan{Title: "Rotate the key", Without: without}
	switch {
	case keys != nil:
		if p.NewKey, p.Finish = c.KeyChange(*keys); p.NewKey == nil && !p.Finish {
			c.Say("Nothing to change: the cluster has this key.")
			return nil
		}
	case c.Rotating() != nil:
		p.Finish = true
	default:
		p.NewKey = &link.Key{Method: link.AESGCM, Secret: []byte(newSecret())}
	}
	if err := c.Check(ctx, p); err != nil {
		return err
	}
	if c.dryRun {
		c.Say("The key would be rotated. Nothing was changed.")
		return nil
	}
	if err := c.Carry(ctx, p); err != nil {
		return err
	}
	if reference == "" {
		c.Say("Take a new backup. If a cluster file names the key, give it the new one from /etc/ha.d/authkeys.")
	}
	return nil
}
