package setup

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/rollout"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// NewRecover returns "quorate recover".
func NewRecover(env *cli.Env) *cobra.Command {
	c := newCluster(env)
	var yes, ignoreRejected bool
	cmd := &cobra.Command{
		Use:   "recover [GONE-NODE...]",
		Short: "carry on after a majority of the nodes is lost for good",
		Long: `recover gives quorum back to the surviving nodes, with their configuration and
history. Start the daemon on all survivors, then run it on one of them and name
every node that is gone. It is refused while one of those is heard.

Power the named nodes off first. If they are only disconnected they still have a
majority, and resources will run twice. One that returns later is kept out as soon
as it hears a survivor, until quorate node add takes it back.

If the other nodes are running again but have lost their disks, name none.`,
		Example: "  quorate recover bob carol",
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.recover(cmd.Context(), lowered(args), yes, ignoreRejected)
		},
	}
	cmd.Flags().BoolVarP(&c.dryRun, "dry-run", "n", false, "check, and change nothing")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask at a terminal")
	cmd.Flags().BoolVar(&ignoreRejected, "ignore-rejected", false, "recover although heartbeats with a wrong key, name or version arrive")
	return cmd
}

func (c *cluster) recover(ctx context.Context, gone []string, yes, ignoreRejected bool) error {
	if err := c.Look(ctx); err != nil {
		return err
	}
	local, err := c.Call(ctx, "", adminapi.Request{Action: adminapi.Inspect})
	if err != nil {
		return err
	}
	if err := c.mayRecover(ctx, gone, local, ignoreRejected); err != nil {
		return fmt.Errorf("recovery refused: %w", err)
	}
	voters := c.Voters()
	maps.DeleteFunc(voters, func(name string, _ agree.Voter) bool { return slices.Contains(gone, name) })
	c.Say("After recovery the voters are %s, with configuration %s.", voters.Sentence(), local.Version.Configuration())
	if len(gone) > 0 {
		c.Say("These must be powered off, or resources will run twice: %s.", strings.Join(gone, ", "))
	}
	if c.dryRun {
		c.Say("Nothing was changed.")
		return nil
	}
	if !yes {
		if err := cli.Confirm(c.Env, "Recover?"); err != nil {
			return err
		}
	}
	if _, err := c.Call(ctx, "", adminapi.Request{Action: adminapi.Recover, Gone: gone}); err != nil {
		return fmt.Errorf("recovery refused: %w", err)
	}
	if err := c.Await(ctx, "quorum", func() bool { return true }); err != nil {
		return err
	}
	for _, name := range gone {
		if err := c.dismiss(ctx, name); err != nil {
			return fmt.Errorf("quorum is back, but %s is still in the configuration: %w\nTo finish: quorate fence confirm %[1]s; quorate node remove %[1]s", name, err)
		}
	}
	c.Say("Recovered (%s). Resources are starting; see quorate status.", c.Status.View.Reason)
	if len(gone) > 0 {
		c.Say("Add repaired or new machines with: quorate node add NAME=ADDRESS")
	}
	return nil
}

// mayRecover has the daemon check the recovery, and adds the checks that need more
// than the membership layer knows.
func (c *cluster) mayRecover(ctx context.Context, gone []string, local *adminapi.Reply, ignoreRejected bool) error {
	began, rejected, told := time.Now(), c.rejected(), false
	if err := adminapi.Retry(ctx, func() error {
		_, err := c.Call(ctx, "", adminapi.Request{Action: adminapi.Recover, Gone: gone, DryRun: true})
		return err
	}, func(err error) bool {
		soon := exitcode.Of(err) == exitcode.TempFail
		if soon && !told {
			told = true
			c.Say("Waiting: %v.", err)
		}
		return soon
	}); err != nil {
		return err
	}
	// After a mistake with keys or names, live nodes look as silent as dead ones.
	if rejected > 0 && !ignoreRejected {
		select {
		case <-time.After(local.Deadtime - time.Since(began)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err := c.Look(ctx); err != nil {
		return err
	}
	if c.rejected() > rejected && !ignoreRejected {
		return exitcode.Errorf(exitcode.Unsafe, "heartbeats with a wrong key, name or version are arriving, so the lost nodes may be running; the log names the sender. If it belongs to another cluster, use --ignore-rejected")
	}
	for _, m := range c.Status.View.Members {
		r, err := c.Call(ctx, m.Name, adminapi.Request{Action: adminapi.Inspect})
		if err != nil {
			return err
		}
		// Between different stamps the daemon has decided already.
		if r.Stamp == local.Stamp && r.Version.Compare(local.Version) > 0 {
			return exitcode.Errorf(exitcode.Unsafe, "%s has configuration %s, which is newer than %s here; recover there", m.Name, r.Version.Configuration(), local.Version.Configuration())
		}
	}
	return nil
}

// rejected counts the frames that a live node with other files would cause.
func (c *cluster) rejected() (n uint64) {
	for _, cause := range []string{"version", "cluster", "key", "mac", "stale", "unknown-node"} {
		n += c.Status.Dropped[cause]
	}
	return n
}

// dismiss passes on the administrator's word that a node is off, so that nothing
// waits for its fencing, and deletes it from the configuration.
func (c *cluster) dismiss(ctx context.Context, name string) error {
	if err := adminapi.Retry(ctx, func() error { // until the new DC is ready
		root, err := c.Document(ctx)
		if err != nil || rollout.NodeEntry(root, name) == nil {
			return err
		}
		if _, err := c.Do(ctx, client.Request{Verb: client.VerbConfirm, Node: name}); err != nil && exitcode.Of(err) != exitcode.NoSuchObject {
			return err
		}
		return nil
	}, nil); err != nil {
		return err
	}
	return c.DeleteEntry(ctx, name, "recover: "+name+" is gone")
}
