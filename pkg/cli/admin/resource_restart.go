package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/outcome"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// promotionPatience bounds the wait for a promotion, whose score may come only with the next monitor.
const promotionPatience = 2 * time.Minute

func newResourceRestart(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "restart NAME [NODE]", Short: "stop a resource and start it again where it runs", Args: cobra.RangeArgs(1, 2),
		Long: `restart also restarts what is ordered after the resource, such as the later members
of its group. The cluster carries it out: if this command is interrupted or its node
fails, nothing stays stopped.

A clone restarts on one node after the other, last where it is promoted, or only on
NODE. The command ends at the first instance that does not come back. For a
PostgreSQL database it is quorate postgres restart.`,
		Example: "  quorate resource restart nginx\n  quorate resource restart web --dry-run"}
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		id := args[0]
		root, err := connected(ctx, env, func(ctx context.Context, c *client.Client) (*cib.Element, error) {
			outcome.AwaitStarts(ctx, c)
			return c.Document(ctx)
		})
		if err != nil {
			return err
		}
		e, err := edit.Find(root, id)
		if err != nil {
			return runner.Coded(err)
		}
		if name := edit.DatabaseIn(e); name != "" {
			return restartDatabase(ctx, r, append([]string{name}, args[1:]...), false)
		}
		nodes := args[1:]
		if len(nodes) == 0 {
			if nodes, err = edit.RestartOrder(root, id, time.Now()); err != nil {
				return runner.Coded(err)
			}
		}
		if len(nodes) > 1 && r.NoWait {
			return exitcode.Errorf(exitcode.Usage, "restart: each instance must be back before the next restarts; leave out --no-wait, or name one NODE")
		}
		for _, node := range nodes { // rather than stop halfway
			if _, err := (edit.Request{Do: edit.Restart, Resource: id, Node: node}).Change(ctx, root, nil, time.Now()); err != nil {
				return runner.Coded(err)
			}
		}
		runner.OutlastStop()
		for i, node := range nodes {
			if err := restartOn(ctx, r, id, node); err != nil && i+1 < len(nodes) {
				return fmt.Errorf("%w\nThe instances on the remaining nodes were not restarted", err)
			} else if err != nil {
				return err
			}
		}
		return nil
	})
}

// restartOn restarts what runs of a resource on one node, and returns when that is back.
func restartOn(ctx context.Context, r *runner.Runner, id, node string) error {
	before, err := connected(ctx, r.Env, health.Glance)
	if err != nil {
		return err
	}
	report, failure := r.Do(ctx, edit.Request{Do: edit.Restart, Resource: id, Node: node})
	if report == nil { // the request is not stored, or the cluster is still at work on it
		return failure
	}
	quiet := *r.Env
	quiet.Stdout = io.Discard
	var outcome error
	_, err = (&runner.Runner{Env: &quiet, Force: true, NoWait: true}).Run(ctx, func(root *cib.Element) (*edit.Change, error) {
		outcome = edit.Restarted(root, id, node, time.Now())
		return edit.EndRestart(root, id, node)
	})
	if err := cmp.Or(failure, outcome, err); err != nil {
		return err
	}
	for end := time.Now().Add(min(r.Timeout, promotionPatience)); promotions(report, id) < promotions(before, id); time.Sleep(250 * time.Millisecond) {
		if time.Now().After(end) {
			return fmt.Errorf("%s runs again on %s, but has not been promoted again; see quorate why %[1]s", id, node)
		}
		if report, err = connected(ctx, r.Env, health.Glance); err != nil {
			return err
		}
	}
	return nil
}

// promotions counts the promoted instances of a resource that nothing is under way for.
func promotions(report *health.Report, id string) (n int) {
	for _, x := range report.Resources {
		for _, node := range x.Promoted {
			if x.Within(id) && !slices.Contains(x.ActionOn, node) {
				n++
			}
		}
	}
	return n
}
