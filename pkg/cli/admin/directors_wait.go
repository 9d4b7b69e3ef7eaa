package admin

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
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
		nodes := runningOn(doc.Root, lvs.DirectorID)
		if len(nodes) == 0 {
			return nil, errors.New("the change is stored, but no director runs; see quorate why " + lvs.CloneID)
		}
		setup := lvs.Stored(doc.Root)
		revision := setup.Revision()
		reports := slices.DeleteFunc(lvs.ReadReports(doc.Root), func(r lvs.Report) bool {
			return r.Revision != revision || slices.ContainsFunc(r.Services, lvs.ServiceReport.Pending)
		})
		nodes = slices.DeleteFunc(nodes, func(n string) bool {
			return slices.ContainsFunc(reports, func(r lvs.Report) bool { return r.Node == n })
		})
		var what string
		if len(nodes) > 0 {
			what = "the director on " + nodes[0]
		} else if missing != nil {
			what = missing(reports)
		}
		if what == "" {
			return reports, nil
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
	var outages []error
	for _, s := range after.Services {
		old, own := before.Find(s.Name), Only(s.Name, reports)
		if reflect.DeepEqual(old, &s) {
			continue
		}
		if slices.ContainsFunc(lvs.Findings(own), func(f finding.Finding) bool { return f.Is(finding.NoRealServer) }) {
			outages = append(outages, fmt.Errorf("%s has no working real server. The change is stored, and it serves as soon as one passes its check; see quorate lvs status %[1]s", s.Name))
		}
	}
	err := errors.Join(outages...)
	if err != nil && c.Force {
		fmt.Fprintln(c.Env.Stderr, "warning:", err)
		return nil
	}
	return err
}

// runningOn returns the nodes on which a primitive is active.
func runningOn(root *cib.Element, id string) []string {
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{StatusOnly: true})
	if err != nil {
		return nil
	}
	for _, instances := range health.Primitives(res) {
		if r := health.Describe(instances); r.ID == id {
			return r.Nodes
		}
	}
	return nil
}

// Only leaves other services out of reports; "" keeps all.
func Only(name string, reports []lvs.Report) []lvs.Report {
	out := []lvs.Report{}
	for _, r := range reports {
		r.Services = slices.DeleteFunc(slices.Clone(r.Services), func(s lvs.ServiceReport) bool { return name != "" && s.Name != name })
		out = append(out, r)
	}
	return out
}
