package admin

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/health"
)

// optionalText is the value of a flag that may be left out, or be given empty.
type optionalText struct{ to **string }

func (o optionalText) Set(text string) error { *o.to = &text; return nil }
func (o optionalText) Type() string          { return "string" }

func (o optionalText) String() string {
	if *o.to == nil {
		return ""
	}
	return **o.to
}

// bindServing adds the options that resources have and fence devices do not.
func bindServing(c *cobra.Command, d *edit.Definition) {
	f := c.Flags()
	f.StringArrayVar(&d.Checks, "check", nil, "run only on nodes that pass this `CHECK`, such as process:haproxy or 'http:/health port=8080'")
	f.Var(optionalText{&d.Follow}, "follow", "run on the one node that passes this `CHECK`, such as 'http:/primary port=8008'")
	f.Var(optionalText{&d.Notify}, "notify", "run this `PROGRAM` on each node that gains or loses the resource")
	f.Var(optionalText{&d.Failback}, "failback", "when to move back to the preferred node: `never|DELAY`")
	f.Var(optionalText{&d.WithoutQuorum}, "without-quorum", "what a node without quorum does with an address that guards no data: `serve|stop`")
}

// define runs a request after its new checks have given their first results. A node without a
// result may not run the resource, so making both changes at once would stop it.
func define(ctx context.Context, r *runner.Runner, req edit.Request) (*health.Report, error) {
	whole := func(root *cib.Element) (*edit.Change, error) { return req.Change(ctx, root, &r.Catalog, time.Now()) }
	if len(req.Checks) == 0 && req.Follow == nil {
		return r.Run(ctx, whole)
	}
	if r.DryRun {
		return r.Run(ctx, func(root *cib.Element) (*edit.Change, error) {
			c, err := whole(root)
			if err == nil {
				c.AssumeChecksPass()
			}
			return c, err
		})
	}
	root, err := connected(ctx, r.Env, document)
	if err != nil {
		return nil, err
	}
	c, err := whole(root)
	if err != nil || len(c.NewChecks()) == 0 {
		return r.Run(ctx, whole)
	}
	if err := r.Permitted(ctx, whole); err != nil {
		return nil, err
	}
	first := &runner.Runner{Env: r.Env, Force: r.Force, Timeout: r.Timeout, Why: r.Why}
	var report *health.Report
	if _, err = first.Run(ctx, c.StartChecks); err == nil {
		if report, err = r.Run(ctx, whole); err == nil {
			return report, nil
		}
	}
	ctx = context.WithoutCancel(ctx)
	if root, failed := connected(ctx, r.Env, document); failed == nil {
		if undo, _ := c.AbandonChecks(root); undo.Want != root {
			first.NoWait = true
			if _, failed := first.Run(ctx, c.AbandonChecks); failed != nil {
				fmt.Fprintln(r.Env.Stderr, "warning: the new checks stay, although nothing needs them:", failed)
			}
		}
	}
	return nil, err
}
