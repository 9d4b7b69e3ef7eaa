package admin

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/lvs"
	lvsop "github.com/quorate/quorate/pkg/lvs/operate"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

const (
	pollEvery = 200 * time.Millisecond
	// progressEvery is the least time between two lines of progress.
	progressEvery = 3 * time.Second
)

// AwaitDirectors waits until every director has the current definitions in force and missing, which
// names what is still to happen and may be nil, returns "".
func AwaitDirectors(ctx context.Context, c *runner.Runner, missing func([]lvs.Report) string) ([]lvs.Report, error) {
	begun, printedAt, printed := time.Now(), time.Now(), ""
	for {
		doc, err := source.Load(ctx, c.Env, source.Source{})
		if err != nil {
			return nil, fmt.Errorf("the change is stored, but its outcome is unknown: %w", err)
		}
		reports, what, err := lvsop.Awaited(doc.Root, missing)
		if what == "" || err != nil {
			return reports, err
		}
		if time.Since(begun) > c.Timeout {
			return nil, exitcode.Errorf(exitcode.Timeout, "still waiting for %s after %v. The change is stored; see quorate lvs status", what, c.Timeout)
		}
		if what != printed && time.Since(printedAt) > progressEvery {
			printed, printedAt = what, time.Now()
			fmt.Fprintln(c.Env.Stdout, "  waiting for", what)
		}
		time.Sleep(pollEvery)
	}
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
