package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm/agree"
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

// detail is how much "quorate status" prints.
type detail int

const (
	oneScreen  detail = iota // for a terminal
	uncut                    // for a pipe
	everything               // also what needs no attention
)

// What fits one screen of 24 lines.
const (
	shownFindings = 4
	sharedLines   = 13 // for findings and resources
)

// NewStatus returns "quorate status".
func NewStatus(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "status", Short: "show the health of the cluster, problems first", Args: cobra.NoArgs,
		Long: `status shows what is wrong, then the nodes and resources, and where each
resource would go if its node were lost. On a terminal it keeps to one screen.

Exit code: 0 healthy, 1 degraded (clients are served, but with less redundancy),
2 down (clients are not served, there is no quorum, or the daemon does not answer).`}
	all := c.Flags().BoolP("all", "a", false, "list everything, also fencing, exclusion, and the clones of checks and directors")
	return withLossWorker(env, queryCommand(env, c, func(ctx context.Context, _ []string) (*health.Report, error) {
		report, err := connected(ctx, env, health.Query)
		if daemonDown(err) {
			return withoutDaemon(ctx, env, err)
		}
		return report, err
	}, func(w io.Writer, r *health.Report) {
		shown := uncut
		if *all {
			shown = everything
		} else if plain.Terminal(env.Stdout) != nil {
			shown = oneScreen
		}
		printStatus(w, r, shown, time.Now())
	}, (*health.Report).ExitCode))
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

func printStatus(w io.Writer, r *health.Report, shown detail, now time.Time) {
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
	all := shown == everything
	if !all {
		resources = slices.DeleteFunc(resources, func(x health.Resource) bool {
			return len(x.Serves) > 0 && (x.State == health.Running || x.State == health.Pending)
		})
	}
	listed := len(resources)
	if shown == oneScreen {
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
	fmt.Fprintf(w, "\nNodes:\t%s\n", nodeSummary(r.Nodes))
	printConditions(w, r, all, now)
	fmt.Fprintln(w)
	if len(r.Resources) == 0 && !r.Quorum {
		fmt.Fprintln(w, "This node knows of no resources. It has no quorum, so the cluster may have some.")
		return
	}
	printTable(w, resources, func(x health.Resource) []string { return properties(r, x) })
	printMore(w, listed-len(resources))
	if all {
		printFenceTests(w, r.FenceTests)
		for _, line := range lvs.ReportLines(r.Directors) {
			fmt.Fprintln(w, plain.Line(line))
		}
	}
}

// printConditions prints what holds for the whole cluster. Unless all is asked for, a line appears only if there is something to do.
func printConditions(w io.Writer, r *health.Report, all bool, now time.Time) {
	found := func(kinds ...*finding.Kind) bool {
		return slices.ContainsFunc(r.Findings, func(f finding.Finding) bool { return f.Is(kinds...) })
	}
	if all || failedTests(r.FenceTests) > 0 {
		fmt.Fprintf(w, "Fencing:\t%s\n", fencingSummary(r, now))
	}
	if all || r.Exclusion != agree.Guaranteed && !found(finding.PartialView) {
		fmt.Fprintf(w, "Exclusion:\t%s\n", r.Exclusion)
	}
	if len(r.WithoutQuorum) > 0 && (all || !r.Quorum) {
		fmt.Fprintf(w, "Except:\t%s (served without quorum)\n", plain.Line(strings.Join(r.WithoutQuorum, ", ")))
	}
	if all {
		printOutOfReach(w, r.Resources)
	}
	if r.Unproved != "" && (all || found(finding.Hanging, finding.Silent)) {
		fmt.Fprintf(w, "Unproved:\t%s\n", plain.Line(r.Unproved))
	}
	// The others are shown with their addresses.
	apart := func(s lvs.ServiceReport) bool {
		return all || !slices.ContainsFunc(r.Resources, func(x health.Resource) bool { return listensOn(s, x) })
	}
	if up, total := countServers(r.Directors, apart); total > 0 {
		fmt.Fprintf(w, "Real servers:\t%d of %d up\n", up, total)
	}
}

// properties are what the clones of checks and directors do for a resource, and its limits.
func properties(r *health.Report, x health.Resource) (out []string) {
	for _, c := range x.Checks {
		switch {
		case c.Follow:
			out = append(out, "follows "+c.Text)
		case len(c.Errors) > 0:
			out = append(out, "check "+c.Text+" (fails on "+strings.Join(slices.Sorted(maps.Keys(c.Errors)), ", ")+")")
		default:
			out = append(out, "check "+c.Text)
		}
	}
	if up, total := countServers(r.Directors, func(s lvs.ServiceReport) bool { return listensOn(s, x) }); total > 0 {
		out = append(out, fmt.Sprintf("%d of %d real servers up", up, total))
	}
	if slices.ContainsFunc(r.WithoutQuorum, x.Within) {
		out = append(out, "served without quorum")
	}
	if len(x.OutOfReach) > 0 {
		out = append(out, "out of reach of force")
	}
	return out
}

func listensOn(s lvs.ServiceReport, x health.Resource) bool {
	at, err := netip.ParseAddrPort(s.Address) // or it is a firewall mark
	return err == nil && at.Addr().String() == x.Address
}

func printMore(w io.Writer, n int) {
	if n > 0 {
		fmt.Fprintf(w, "  ... and %d more (quorate status --all)\n", n)
	}
}

func printResources(w io.Writer, list []health.Resource) {
	printTable(w, list, func(health.Resource) []string { return nil })
}

func printTable(w io.Writer, list []health.Resource, properties func(health.Resource) []string) {
	if len(list) == 0 {
		fmt.Fprintln(w, "No resources yet. Add one with: quorate resource add")
		return
	}
	header := "RESOURCE\tAGENT\tSTATE"
	failover := slices.ContainsFunc(list, func(r health.Resource) bool { return r.Failover != nil })
	if failover {
		header += "\tFAILOVER"
	}
	// A column is aligned only across lines that all have a cell after it.
	noted := slices.ContainsFunc(list, func(r health.Resource) bool { return len(properties(r)) > 0 })
	if noted {
		header += "\tPROPERTIES"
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
		if noted {
			line += "\t" + cmp.Or(plain.Line(strings.Join(properties(r), "; ")), "-")
		}
		fmt.Fprintln(w, line)
	}
}

func nodeSummary(nodes []health.Node) string {
	const late = "not answering"
	var parts []string
	for _, state := range slices.Backward(append(slices.Clone(health.NodeStates), late)) {
		var names []string
		for _, n := range nodes {
			if n.Late {
				n.State = late
			}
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

// countServers counts the real servers of some services, and those that every director finds up.
func countServers(directors []lvs.Report, of func(lvs.ServiceReport) bool) (up, total int) {
	all, notUp := map[string]bool{}, map[string]bool{}
	for _, d := range directors {
		for _, service := range d.Services {
			if !of(service) {
				continue
			}
			for _, s := range service.Servers {
				key := service.Key() + " " + s.Address
				if all[key] = true; s.State != lvs.Up || s.Stalled {
					notUp[key] = true
				}
			}
		}
	}
	return len(all) - len(notUp), len(all)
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
