package admin

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/plan"
	changes "github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// planTag is the root of a stored plan, and planFor its attribute that tells
// for which configuration it was made; it holds the patch.
const (
	planTag = "quorate-plan"
	planFor = "for"
)

func newPlan(env *cli.Env) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use:   "plan FILE",
		Short: "tell what would change if FILE were the configuration, and what the cluster would then do",
		Long: `plan compares a configuration (a whole CIB or its <configuration>; - is standard
input) with the present one and computes what the cluster would do. Nothing is
changed. With --out the plan is stored, and apply makes exactly that change.

The cluster keeps its nodes. Standby, maintenance, temporary moves, drained servers
and promotion scores stay too, unless FILE is a whole CIB of the present version.`,
		Example: `  cibadmin -Q > new.xml; vi new.xml
  quorate cib plan new.xml --out plan.xml
  quorate cib apply plan.xml --why "ticket 17"`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			want, err := source.XML(env, "", args[0], false)
			if err != nil {
				return err
			}
			return with(cmd, env, func(ctx context.Context, c *client.Client) error {
				live, err := c.Document(ctx)
				if err != nil {
					return err
				}
				return printPlan(ctx, env, live, want, out)
			})
		},
	}
	c.Flags().StringVarP(&out, "out", "o", "", "store the plan in this file")
	return c
}

func printPlan(ctx context.Context, env *cli.Env, live, want *cib.Element, out string) error {
	want, kept := plan.KeepState(live, want, plan.OriginOf(live, want))
	p, err := plan.New(live, want, false)
	if err != nil {
		return err
	}
	printKept(env, kept)
	if p == nil {
		fmt.Fprintf(env.Stdout, "Nothing would change: this is configuration %s.\n", cib.VersionOf(live).Configuration())
		return nil
	}
	printDifferences(ctx, env, live, p.Want())
	printKept(env, (&changes.Change{Live: live, Want: want}).Untried())
	printActions(env, "The cluster would then:", p.Result)
	plan.WriteSequel(env.Stdout, p)
	for _, f := range p.Findings {
		fmt.Fprintln(env.Stderr, f)
	}
	if err := runner.WarnOfUnfit(ctx, env, live, want, p); err != nil || out == "" {
		return err
	}
	if err := cib.SaveFile(out, cib.New(planTag, planFor, p.For).WithChild(p.Op("").XML)); err != nil {
		return exitcode.Errorf(exitcode.CantCreate, "cib: the plan is not stored: %w", err)
	}
	return nil
}

func printKept(env *cli.Env, notes []string) {
	for _, note := range notes {
		fmt.Fprintln(env.Stdout, "note:", plain.Line(note))
	}
}

func printDifferences(ctx context.Context, env *cli.Env, live, want *cib.Element) {
	fmt.Fprintf(env.Stdout, "Changes of configuration %s:\n", cib.VersionOf(live).Configuration())
	clusterfile.WriteDiff(ctx, env.Stdout, live, want, new(agentmeta.Catalog))
}

func printActions(env *cli.Env, title string, res *pengine.Result) {
	fmt.Fprintf(env.Stdout, "\n%s\n", title)
	if len(res.Summary()) == 0 {
		fmt.Fprintln(env.Stdout, "  * leave every resource as it is")
	}
	plan.WriteSteps(env.Stdout, res)
	for _, m := range slices.Concat(res.Errors, res.Warnings) {
		fmt.Fprintf(env.Stderr, "note: %s\n", m)
	}
}

func newApply(env *cli.Env) *cobra.Command {
	var why string
	run := &runner.Runner{Env: env}
	c := &cobra.Command{
		Use:   "apply PLAN",
		Short: "make exactly the change of a stored plan; refused if the configuration has changed since",
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			p, err := source.XML(env, "", args[0], false)
			if err != nil {
				return err
			}
			patch := p.First("diff")
			if p.Name != planTag || patch == nil || p.Get(planFor) == "" {
				return exitcode.Errorf(exitcode.DataErr, "cib: %s is no plan: quorate cib plan FILE --out PLAN makes one", args[0])
			}
			return with(cmd, env, func(ctx context.Context, c *client.Client) error {
				// A new promotion score is a change too: the plan may no longer say what would happen.
				op := plan.Patch(patch, p.Get(planFor), why)
				if err := run.RefuseHazards(ctx, c, "Apply "+args[0], op); err != nil {
					return err
				}
				return sendEdit(ctx, env, c, op)
			})
		},
	}
	c.Flags().StringVar(&why, "why", "", "the reason, which the log shows")
	c.Flags().BoolVar(&run.Force, "force", false, "make the change even if it is unsafe")
	return c
}
