package admin

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/lvs"
	lvsop "github.com/quorate/quorate/pkg/lvs/operate"
)

// AwaitDirectors is [lvsop.Await] for a command.
func AwaitDirectors(ctx context.Context, c *runner.Runner, missing func([]lvs.Report) string) ([]lvs.Report, error) {
	load := func(ctx context.Context) (*cib.Element, error) {
		doc, err := source.Load(ctx, c.Env, source.Source{})
		if err != nil {
			return nil, err
		}
		return doc.Root, nil
	}
	return lvsop.Await(ctx, load, c.Env.Stdout, c.Timeout, missing)
}

// inService fails if a service that is new or defined anew has no real server for its clients; with
// --force that is a warning.
func inService(c *runner.Runner, before, after lvs.Setup, reports []lvs.Report) error {
	err := lvsop.Outages(before, after, reports)
	if err != nil && c.Force {
		fmt.Fprintln(c.Env.Stderr, "warning:", err)
		return nil
	}
	return err
}
