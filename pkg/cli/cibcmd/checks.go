package cibcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/internal/runner"
	"github.com/quorate/quorate/pkg/client"
	changes "github.com/quorate/quorate/pkg/internal/edit"
	"github.com/quorate/quorate/pkg/internal/plan"
)

// firstResults bounds the wait for checks. A rollback is often urgent.
const firstResults = 30 * time.Second

// startChecks runs the checks that an old configuration would bring back. Without a result, their
// rules would stop a healthy resource. A failure here does not prevent the rollback.
func startChecks(ctx context.Context, env *cli.Env, c *client.Client, old *cib.Element, why string) {
	if now, err := document(ctx, c, ""); err != nil || changes.MissingChecks(now, old).Want == now {
		return
	}
	r := &runner.Runner{Env: env, Force: true, Timeout: firstResults, Why: why}
	if r.Permitted(ctx, func(root *cib.Element) (*changes.Change, error) {
		return &changes.Change{Live: root, Want: plan.Lasting(old)}, nil
	}) != nil {
		return // the rollback is refused in its turn
	}
	if _, err := r.Run(ctx, func(root *cib.Element) (*changes.Change, error) { return changes.MissingChecks(root, old), nil }); err != nil {
		fmt.Fprintln(env.Stderr, "warning: resources may stop until their checks have a result:", err)
	}
}
