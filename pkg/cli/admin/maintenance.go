package admin

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// NewMaintenance returns "quorate maintenance".
func NewMaintenance(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "maintenance on|off", Short: "leave all resources as they are, unmonitored, or end that", Args: cobra.ExactArgs(1),
		Long: `In maintenance the cluster starts, stops and monitors nothing, so you can work on the
services by hand. Nothing fails over. For less than the whole cluster, use
quorate resource maintenance or quorate node maintenance; "off" does not end those.`}
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		return maintain(ctx, r, "", args[0])
	})
}

func newResourceMaintenance(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "maintenance NAME [on|off]", Short: "leave a resource as it is, unmonitored, or end that", Args: cobra.RangeArgs(1, 2),
		Long: `In maintenance the cluster neither starts, stops nor monitors the resource, so you can
work on it by hand. It does not fail over. The default is on.

If you have moved it by hand, run quorate resource retry NAME before you end the
maintenance, so that the cluster finds it.`}
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		if args[0] == "" { // as from an unset variable; it would mean the whole cluster
			return runner.Coded(edit.NotFound("resource", "", nil))
		}
		return maintain(ctx, r, args[0], cmp.Or(optional(args, 1), "on"))
	})
}

// maintain begins or ends the maintenance of a resource, or with "" of the cluster.
func maintain(ctx context.Context, r *runner.Runner, id, word string) error {
	action, ok := map[string]edit.Action{"on": edit.Unmanage, "off": edit.Manage}[word]
	if !ok {
		return exitcode.Errorf(exitcode.Usage, "maintenance: %q is neither on nor off; for one resource: quorate resource maintenance NAME on|off", word)
	}
	report, err := r.Do(ctx, edit.Request{Do: action, Resource: id})
	if report == nil || action == edit.Unmanage {
		return err
	}
	printOnly(r.Env.Stdout, report, finding.Maintenance)
	var left []string
	for _, x := range report.Resources {
		if x.Within(id) && x.State == health.Unmanaged {
			left = append(left, x.ID)
		}
	}
	if err == nil && len(left) > 0 {
		return fmt.Errorf("the change is stored, but the cluster still leaves %s alone; see quorate status", strings.Join(left, ", "))
	}
	return err
}
