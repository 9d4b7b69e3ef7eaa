package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/health/loss"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// What "quorate status" shows without --all, so that it fits 24 lines.
const (
	shownFindings = 4
	sharedLines   = 13 // for findings and resources
)

// NewStatus returns "quorate status".
func NewStatus(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "status", Short: "show the health of the cluster, problems first", Args: cobra.NoArgs,
		Long: `status shows what is wrong, then the nodes and resources, and where each
resource would go if its node were lost.

Exit code: 0 healthy, 1 degraded (services run with less redundancy, or a
failover would not work), 2 down (a service does not run, there is no quorum, or
the daemon does not answer).`}
	all := c.Flags().BoolP("all", "a", false, "list everything, even if it does not fit one screen")
	return withLossWorker(env, queryCommand(env, c, func(ctx context.Context, _ []string) (*health.Report, error) {
		report, err := connected(ctx, env, health.Query)
		if daemonDown(err) {
			return withoutDaemon(ctx, env, err)
		}
		return report, err
	}, func(w io.Writer, r *health.Report) { printStatus(w, r, *all, time.Now()) }, (*health.Report).ExitCode))
}

// withoutDaemon is the report of a machine whose daemon does not answer, which may be an arbiter.
func withoutDaemon(ctx context.Context, env *cli.Env, cause error) (*health.Report, error) {
	report, err := health.QueryArbiter(ctx, env.RunDir)
	switch {
	case err == nil:
		return report, nil
	case errors.Is(err, fs.ErrPermission) && isArbiter():
		return nil, exitcode.Errorf(exitcode.NoPerm, "only root may ask the arbiter of this machine; use sudo")
	case !isArbiter():
		return health.Unreachable(cause), nil
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		err = errors.New("this machine is an arbiter, and no arbiter answers")
	}
	report = health.Unreachable(err)
	report.Findings[0].Remedy = "systemctl restart quorate-arbiter, or in the foreground: quorate arbiter"
	return report, nil
}

// isArbiter reports whether ha.cf makes this machine an arbiter.
func isArbiter() bool {
	name, _ := os.Hostname()
	name = strings.ToLower(name)
	conf, _, err := hacf.Load(filepath.Join(paths.Config, "ha.cf"), name, hacf.Options{})
	return err == nil && conf.HasArbiter(name)
}

func daemonDown(err error) bool {
	return exitcode.Of(err) == exitcode.Disconnect || exitcode.Of(err) == exitcode.Timeout
}

// Problems returns what a daemon reports, after the causes of its network trouble.
func Problems(st *client.Status) (texts []string) {
	if st.Partial {
		return []string{finding.PartialView.New().Text}
	}
	for _, f := range health.Network(st) {
		texts = append(texts, f.Text+"; "+f.Remedy)
	}
	return append(texts, st.Problems...)
}

func printStatus(w io.Writer, r *health.Report, all bool, now time.Time) {
	headline := strings.ToUpper(string(r.State))
	if r.Node != "" {
		from, dc := r.Node, cmp.Or(r.DC, "none")
		if r.Arbiter {
			from = "the arbiter " + from
		}
		if r.DCUnknown {
			dc = "unknown"
		}
		headline += fmt.Sprintf(" (seen from %s; DC %s)", from, dc)
	}
	fmt.Fprintln(w, headline)
	findings, resources := r.Findings, slices.Clone(r.Resources)
	if !all {
		findings = findings[:min(len(findings), shownFindings)]
		if room := sharedLines - 2*len(findings); len(resources) > room {
			calm := map[health.ResourceState]int{health.Running: 1, health.Disabled: 2}
			slices.SortStableFunc(resources, func(a, b health.Resource) int { return calm[a.State] - calm[b.State] })
			resources = resources[:room]
		}
	}
	printFindings(w, findings)
	printMore(w, len(r.Findings)-len(findings))
	if r.Node == "" {
		return
	}
	if r.Arbiter {
		fmt.Fprintf(w, "\nNodes:\t%s\n\nAn arbiter votes and runs nothing. For the resources, run quorate status on a node.\n", nodeSummary(r.Nodes))
		return
	}
	fmt.Fprintf(w, "\nNodes:\t%s\nFencing:\t%s\nExclusion:\t%s\n", nodeSummary(r.Nodes), fencingSummary(r, now), r.Exclusion)
	if len(r.WithoutQuorum) > 0 {
		fmt.Fprintf(w, "Except:\t%s (served without quorum)\n", plain.Line(strings.Join(r.WithoutQuorum, ", ")))
	}
	printOutOfReach(w, r.Resources)
	if r.Unproved != "" {
		fmt.Fprintf(w, "Unproved:\t%s\n", plain.Line(r.Unproved))
	}
	if len(r.Directors) > 0 {
		fmt.Fprintf(w, "Real servers:\t%s\n", serverSummary(r.Directors))
	}
	fmt.Fprintln(w)
	if len(r.Resources) == 0 && !r.Quorum {
		fmt.Fprintln(w, "This node knows of no resources. It has no quorum, so the cluster may have some.")
		return
	}
	printResources(w, resources)
	printMore(w, len(r.Resources)-len(resources))
	if all {
		printFenceTests(w, r.FenceTests)
		for _, line := range lvs.ReportLines(r.Directors) {
			fmt.Fprintln(w, plain.Line(line))
		}
	}
}

func printMore(w io.Writer, n int) {
	if n > 0 {
		fmt.Fprintf(w, "  ... and %d more (quorate status --all)\n", n)
	}
}

func printResources(w io.Writer, list []health.Resource) {
	if len(list) == 0 {
		fmt.Fprintln(w, "No resources yet. Add one with: quorate resource add")
		return
	}
	header := "RESOURCE\tAGENT\tSTATE"
	failover := slices.ContainsFunc(list, func(r health.Resource) bool { return r.Failover != nil })
	if failover {
		header += "\tFAILOVER"
	}
	fmt.Fprintln(w, header)
	for _, r := range list {
		name := r.ID
		if len(r.Parents) > 0 {
			name += " (" + r.Parents[0] + ")"
		}
		line := name + "\t" + strings.TrimSpace(r.Agent+" "+r.Address) + "\t" + r.Summary()
		if failover {
			line += "\t" + cmp.Or(r.Failover.Summary(), "-")
		}
		fmt.Fprintln(w, line)
	}
}

func nodeSummary(nodes []health.Node) string {
	var parts []string
	for _, state := range slices.Backward(health.NodeStates) {
		var names []string
		for _, n := range nodes {
			if n.State == state && n.Arbiter {
				names = append(names, n.Name+" (arbiter)")
			} else if n.State == state {
				names = append(names, n.Name)
			}
		}
		if len(names) > 0 {
			parts = append(parts, strings.Join(names, ", ")+" "+string(state))
		}
	}
	return strings.Join(parts, "; ")
}

func fencingSummary(r *health.Report, now time.Time) string {
	switch {
	case r.FencingUnknown:
		return "not shown to this account"
	case !r.FencingEnabled:
		return "disabled"
	case len(r.FenceTests) == 0:
		return "enabled; no device tested yet"
	}
	oldest := slices.MinFunc(r.FenceTests, func(a, b client.FenceTest) int { return a.LastSuccess.Compare(b.LastSuccess) })
	return fmt.Sprintf("enabled; %d of %d tests pass; oldest: %s", len(r.FenceTests)-failedTests(r.FenceTests), len(r.FenceTests), health.LastSuccess(oldest, now))
}

// serverSummary counts the real servers that every director finds up.
func serverSummary(directors []lvs.Report) string {
	all, notUp := map[string]bool{}, map[string]bool{}
	for _, d := range directors {
		for _, service := range d.Services {
			for _, s := range service.Servers {
				key := service.Key() + " " + s.Address
				if all[key] = true; s.State != lvs.Up {
					notUp[key] = true
				}
			}
		}
	}
	return fmt.Sprintf("%d of %d up", len(all)-len(notUp), len(all))
}

// withLossWorker adds the hidden flag by which a daemon has the loss of each node worked out.
func withLossWorker(env *cli.Env, c *cobra.Command) *cobra.Command {
	worker, run := c.Flags().Bool("for-daemon", false, "read a document, and write what the loss of each node would do"), c.RunE
	c.Flags().Lookup("for-daemon").Hidden = true
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if *worker {
			return loss.Serve(env.Stdin, env.Stdout)
		}
		return run(cmd, args)
	}
	return c
}

func printOutOfReach(w io.Writer, resources []health.Resource) {
	const shown = 10
	var ids []string
	for _, r := range resources {
		if len(r.OutOfReach) > 0 {
			ids = append(ids, plain.Line(r.ID))
		}
	}
	if len(ids) > shown {
		ids = append(ids[:shown], fmt.Sprintf("and %d more", len(ids)-shown))
	}
	if len(ids) > 0 {
		fmt.Fprintf(w, "Out of reach:\t%s (released only by a stop, not by force; see quorate why %s)\n", strings.Join(ids, ", "), ids[0])
	}
}
