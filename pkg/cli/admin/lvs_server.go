package admin

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/lvs"
	lvsop "github.com/quorate/quorate/pkg/lvs/operate"
)

// targetOf reads the arguments [NAME] SERVER.
func targetOf(args []string) lvsop.Target {
	if len(args) == 1 {
		return lvsop.Target{Server: args[0]}
	}
	return lvsop.Target{Service: args[0], Server: args[1]}
}

func (c *changer) changeServer(ctx context.Context, o *lvsop.Operation) error {
	reports, err := c.operate(ctx, o)
	c.summarise(o.Service, reports)
	return err
}

func newWeight(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "weight [NAME] SERVER WEIGHT",
		Short:   "set a real server's share of new connections",
		Example: "  quorate lvs weight web 10.0.0.11 3",
		Args:    cobra.RangeArgs(2, 3),
	}
	ch := newChanger(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		o, err := targetOf(args[:len(args)-1]).Weigh(args[len(args)-1])
		if err != nil {
			return err
		}
		return ch.changeServer(cmd.Context(), o)
	}
	return c
}

func newEnable(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "enable [NAME] SERVER", Short: "put a drained real server back into service", Args: cobra.RangeArgs(1, 2),
		Long: `enable ends a drain, and returns when the server has passed its check anew and
gets connections. If --timeout ends first, the server stays enabled, and is used
as soon as it passes.`}
	ch := newChanger(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		return ch.changeServer(cmd.Context(), targetOf(args).Enable())
	}
	return c
}

// drainQuiet is how long a server must have no connection: one that is still in its
// handshake is not counted yet, and directors count once a second.
const drainQuiet = 2 * time.Second

func newDrain(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "drain [NAME] SERVER",
		Short: "send no new connections to a real server",
		Long: `drain sets the server's weight to 0 on every director, in one service or in all.
Established connections continue. The server stays drained through failovers and
restarts until quorate lvs enable.`,
		Example: "  quorate lvs drain web 10.0.0.11 --wait",
		Args:    cobra.RangeArgs(1, 2),
	}
	ch := newChanger(env, c)
	wait := c.Flags().Bool("wait", false, "return only when the server's connections have ended")
	c.MarkFlagsMutuallyExclusive("wait", "no-wait")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		t := targetOf(args)
		err := ch.changeServer(cmd.Context(), t.Drain())
		if err != nil || !*wait || ch.DryRun {
			return err
		}
		busyAt, what := time.Now(), "the last connections to end"
		_, err = AwaitDirectors(cmd.Context(), &ch.Runner, func(reports []lvs.Report) string {
			if now := t.Undrained(reports); now != "" {
				busyAt, what = time.Now(), now
			} else if time.Since(busyAt) > drainQuiet {
				return ""
			}
			return what
		})
		if err == nil {
			fmt.Fprintf(env.Stdout, "%s has no connections left\n", t.Server)
		}
		return err
	}
	return c
}
