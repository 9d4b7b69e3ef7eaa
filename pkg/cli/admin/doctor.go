package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/health/doctor"
	"github.com/quorate/quorate/pkg/health/readiness"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// diagnosis is what "quorate doctor" prints.
type diagnosis struct {
	State    finding.Level `json:"state"`
	Findings finding.List  `json:"findings"`
	// Checked are the nodes that were inspected.
	Checked    []string           `json:"checked"`
	FenceTests []client.FenceTest `json:"fence_tests,omitempty"`
	// Unchecked is what each node could not check of the resources that it might take over.
	Unchecked map[string][]finding.Obstacle `json:"unchecked,omitempty"`
}

// NewDoctor returns "quorate doctor".
func NewDoctor(env *cli.Env) *cobra.Command {
	var host doctor.Host
	c := &cobra.Command{Use: "doctor", Short: "find the cause of a problem, and say how to fix it", Args: cobra.NoArgs,
		Long: `doctor reports what "quorate status" does, and also inspects every member: its
files, interfaces, firewall, and boot settings, and whether it could take over each
resource. It tests the fence devices without fencing.
If the daemon is down it inspects this node alone. It changes
nothing, and needs root.

Exit code: 0 nothing found, 1 warnings or degraded, 2 down.`}
	f := c.Flags()
	f.StringVar(&host.ConfigDir, "config-dir", paths.Config, "directory of ha.cf and authkeys, if the daemon is down")
	f.StringVar(&host.StateDir, "state-dir", paths.State, "state directory, if the daemon is down")
	forMember := f.Bool("for-member", false, "inspect this node for the daemon")
	f.Lookup("for-member").Hidden = true
	round := f.Bool("readiness", false, "run a round of readiness checks for the daemon")
	f.Lookup("readiness").Hidden = true
	queryCommand(env, c, func(ctx context.Context, _ []string) (*diagnosis, error) { return diagnose(ctx, env, host) }, printDiagnosis,
		func(d *diagnosis) int { return max(d.State.ExitCode(), min(len(d.Findings), 1)) })
	forUser := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if *round {
			return readiness.Serve(c.Context(), env.Stdin, env.Stdout)
		}
		if !*forMember {
			return forUser(c, args)
		}
		in, err := connected(c.Context(), env, func(ctx context.Context, c *client.Client) (_ *doctor.Inspection, err error) {
			if host.Root, err = c.Document(ctx); err != nil {
				return nil, err
			}
			if host.Status, err = c.Status(ctx); err != nil {
				return nil, err
			}
			host.Name = host.Status.Node
			return doctor.Inspect(ctx, host), nil
		})
		if err != nil {
			return err
		}
		return json.NewEncoder(env.Stdout).Encode(in)
	}
	return c
}

func diagnose(ctx context.Context, env *cli.Env, host doctor.Host) (*diagnosis, error) {
	in, err := connected(ctx, env, health.Fetch)
	if err == nil && len(in.Silent) > 0 { // it may have been busy for a moment
		in, err = connected(ctx, env, health.Fetch)
	}
	if daemonDown(err) {
		return diagnoseOffline(ctx, host, err)
	}
	if err != nil {
		return nil, err
	}
	in.Analyze = nil
	report, err := health.Assess(in)
	if err != nil {
		return nil, err
	}
	// A member that does not even tell its status would use up the timeout of each further question.
	st, silent := in.Local, in.Silent
	members := slices.DeleteFunc(slices.Clone(st.View.Members), func(m ccm.Member) bool { return silent[m.Name] > 0 })
	if report.FencingEnabled && report.Quorum {
		for _, m := range members { // in turn: a device may allow one session only
			// A node that does not answer is reported below.
			_, _ = query[[]client.FenceTest](ctx, env, client.Request{Verb: client.VerbFenceTest, Node: m.Name})
		}
	}
	if !st.View.Quorum { // those that it hears may not hear it
		members = []ccm.Member{{Name: st.Node}}
	}
	answers, errs := queryMembers[*doctor.Inspection](ctx, env, members, client.Request{Verb: client.VerbInspect})
	// The results of the fence tests and of the readiness checks reach the report through the daemons.
	if report, err = connected(ctx, env, health.Query); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(silent)) {
		f := finding.Silent.New(name)
		report.Findings = append(slices.DeleteFunc(report.Findings, f.Same), f)
	}
	var inspections []*doctor.Inspection
	for i, m := range members {
		switch {
		case errs[i] == nil:
			inspections = append(inspections, answers[i])
		case exitcode.Of(errs[i]) == exitcode.NoPerm:
			return nil, errs[i]
		default:
			report.Findings.Add(finding.NotInspected, m.Name, errs[i].Error())
		}
	}
	return conclude(report, inspections), nil
}

func diagnoseOffline(ctx context.Context, host doctor.Host, cause error) (*diagnosis, error) {
	name, err := os.Hostname()
	if err != nil {
		return nil, err
	}
	host.Name, host.Root = strings.ToLower(name), doctor.StoredConfiguration(host.StateDir)
	report := health.Unreachable(cause)
	report.Findings[0] = finding.DaemonDownInspected.New(cause.Error())
	in := doctor.Inspect(ctx, host)
	if in.Arbiter {
		report.Findings = finding.List{}
	}
	return conclude(report, []*doctor.Inspection{in}), nil
}

func conclude(report *health.Report, inspections []*doctor.Inspection) *diagnosis {
	d := &diagnosis{Findings: report.Findings, FenceTests: report.FenceTests, Checked: []string{}, Unchecked: map[string][]finding.Obstacle{}}
	doctor.Merge(&d.Findings, inspections)
	for _, in := range inspections {
		d.Checked = append(d.Checked, in.Node)
		if len(in.Unchecked) > 0 {
			d.Unchecked[in.Node] = in.Unchecked
		}
	}
	d.State = d.Findings.State()
	return d
}

func printDiagnosis(w io.Writer, d *diagnosis) {
	found := map[int]string{0: "no problems", 1: "1 problem"}[len(d.Findings)]
	fmt.Fprintf(w, "Checked %s: %s found\n", cmp.Or(strings.Join(d.Checked, ", "), "no node"), cmp.Or(found, fmt.Sprintf("%d problems", len(d.Findings))))
	printFindings(w, d.Findings)
	printFenceTests(w, d.FenceTests)
	if len(d.Unchecked) > 0 {
		fmt.Fprintln(w, "Some things are not checkable before a takeover; quorate doctor --json lists them.")
	}
}
