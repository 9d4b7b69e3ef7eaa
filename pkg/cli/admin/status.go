package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/internal/health"
	"github.com/quorate/quorate/pkg/internal/loss"
	"github.com/quorate/quorate/pkg/internal/lvshealth"
	"github.com/quorate/quorate/pkg/internal/plain"
)

// What "quorate status" shows without --all, so that it fits 24 lines.
const (
	shownFindings = 4
	sharedLines   = 13 // for findings and resources
)

// NewStatus returns "quorate status".
func NewStatus(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "status", Short: "show the health of the cluster, problems first", Args: cobra.NoArgs,
		Long: `status shows what is wrong, then the nodes and resources.

Exit code: 0 healthy, 1 degraded (services run with less redundancy), 2 down (a
service does not run, there is no quorum, or the daemon does not answer).`}
	all := c.Flags().BoolP("all", "a", false, "list everything, even if it does not fit one screen")
	return withLossWorker(env, queryCommand(env, c, func(ctx context.Context, _ []string) (*health.Report, error) {
		report, err := connected(ctx, env, health.Query)
		if daemonDown(err) {
			return health.Unreachable(err), nil
		}
		return report, err
	}, func(w io.Writer, r *health.Report) { printStatus(w, r, *all, time.Now()) }, func(r *health.Report) int { return r.State.ExitCode() }))
}

func daemonDown(err error) bool {
	return cli.ExitCode(err) == cli.ExitDisconnect || cli.ExitCode(err) == cli.ExitTimeout
}

// Problems returns what a daemon reports, after the causes of its network trouble.
func Problems(st *client.Status) (texts []string) {
	if st.Partial {
		return []string{health.PartialView}
	}
	for _, f := range health.Network(st) {
		texts = append(texts, f.Text+"; "+f.Remedy)
	}
	return append(texts, st.Problems...)
}

func printStatus(w io.Writer, r *health.Report, all bool, now time.Time) {
	headline := strings.ToUpper(string(r.State))
	if r.Node != "" {
		headline += fmt.Sprintf(" (seen from %s; DC %s)", r.Node, cmp.Or(r.DC, "none"))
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
	fmt.Fprintf(w, "\nNodes:\t%s\nFencing:\t%s\nExclusion:\t%s\n", nodeSummary(r.Nodes), fencingSummary(r, now), r.Exclusion)
	if len(r.Directors) > 0 {
		fmt.Fprintf(w, "Real servers:\t%s\n", serverSummary(r.Directors))
	}
	fmt.Fprintln(w)
	printResources(w, resources)
	printMore(w, len(r.Resources)-len(resources))
	if all {
		printFenceTests(w, r.FenceTests)
		for _, line := range lvshealth.Lines(r.Directors) {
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
	fmt.Fprintln(w, "RESOURCE\tAGENT\tSTATE")
	for _, r := range list {
		name := r.ID
		if len(r.Parents) > 0 {
			name += " (" + r.Parents[0] + ")"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", name, r.Agent, r.Summary())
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
func serverSummary(directors []lvshealth.Report) string {
	all, notUp := map[string]bool{}, map[string]bool{}
	for _, d := range directors {
		for _, service := range d.Services {
			for _, s := range service.Servers {
				key := service.Key() + " " + s.Address
				if all[key] = true; s.State != lvshealth.Up {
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
