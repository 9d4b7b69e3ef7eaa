package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/fence"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
)

// NewFence returns "quorate fence".
func NewFence(env *cli.Env) *cobra.Command {
	toggle := func(use, short, long, value string) *cobra.Command {
		return editCommand(env, &cobra.Command{Use: use, Short: short, Long: long, Args: cobra.NoArgs}, func(ctx context.Context, r *runner.Runner, _ []string) error {
			report, err := r.Do(ctx, edit.Request{Do: edit.Option, Name: "stonith-enabled", Value: value})
			if report != nil {
				printOnly(env.Stdout, report, finding.UnsafePair)
			}
			return err
		})
	}
	c := &cobra.Command{Use: "fence", Short: "manage fence devices, and fence nodes",
		Long: "A fence device powers a failed node off, so that its resources can safely start\nelsewhere."}
	c.AddCommand(newFenceAdd(env), newFenceList(env), newFenceTest(env), newRemove(env), newAgents(env, "stonith"),
		newFenceAction(env, "reboot", "cut the power of a node, and turn it on again", "Reboot %s without a shutdown?", "%s has been fenced."),
		newFenceAction(env, "off", "cut the power of a node", "Turn %s off without a shutdown?", "%s has been fenced, and is not turned on again."),
		newFenceConfirm(env), newFenceHistory(env),
		toggle("enable", "fence nodes that fail", "", "true"),
		toggle("disable", "run the cluster without fencing", "disable relies on a failed node to stop its own resources when its lease ends.\nThat suits floating addresses. With shared storage, use a fence device.", "false"))
	return c
}

func newFenceAdd(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "add NAME AGENT [PARAMETER=VALUE...]", Short: "add a fence device and test it", Args: cobra.MinimumNArgs(2),
		Example: `  quorate fence add bmc1 fence_ipmilan ip=192.0.2.101 username=admin password=secret --node n1
  quorate fence add pdu fence_apc_snmp ip=192.0.2.100 --node n1=3 --node n2=4`}
	d := bindDefinition(c)
	c.Flags().StringArrayVar(&d.Targets, "node", nil, "a node that it fences, as `NODE[=PLUG]`; without any, the device is asked")
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		d.Agent = "stonith:" + strings.TrimPrefix(args[1], "stonith:")
		provides := slices.ContainsFunc(d.meta, func(word string) bool { return strings.HasPrefix(word, "provides=") })
		if fencing.Reserves(strings.TrimPrefix(d.Agent, "stonith:")) && !provides {
			d.meta = append(d.meta, "provides=unfencing")
		}
		return d.apply(ctx, r, edit.Add, args[0], args[2:])
	})
}

func newFenceTest(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "test [DEVICE|NODE]", Short: "test the fence devices without fencing", Args: cobra.MaximumNArgs(1),
		Long: `test asks each device for the power state of each of its targets, from a node that
would fence the target. The daemons do the same every hour.

Exit code: 0 if all tests pass, otherwise 1.`}
	return queryCommand(env, c, func(ctx context.Context, args []string) ([]client.FenceTest, error) {
		tests, err := testFences(ctx, env, optional(args, 0))
		if err == nil && len(tests) == 0 {
			err = errors.New("nothing to test: no such fence device or target, or no other node is online to test from; see quorate status")
		}
		return tests, err
	}, printFenceTests, func(tests []client.FenceTest) int { return min(failedTests(tests), 1) })
}

// testFences runs the tests of one device or target, or all with "".
func testFences(ctx context.Context, env *cli.Env, name string) ([]client.FenceTest, error) {
	return connected(ctx, env, func(ctx context.Context, c *client.Client) ([]client.FenceTest, error) {
		return fence.Test(ctx, c, name)
	})
}

func failedTests(tests []client.FenceTest) int {
	return len(slices.DeleteFunc(slices.Clone(tests), func(t client.FenceTest) bool { return t.Error == "" }))
}

func printFenceTests(w io.Writer, tests []client.FenceTest) {
	for _, t := range tests {
		fmt.Fprintln(w, fence.Outcome(t, time.Now()))
	}
}

// reportDevice tests a new or changed device, and says what fencing still lacks.
func reportDevice(ctx context.Context, env *cli.Env, id string, report *health.Report) error {
	tests, err := testFences(ctx, env, id)
	if err != nil {
		return fmt.Errorf("%s is stored, but not tested: %w", id, err)
	}
	printFenceTests(env.Stdout, tests)
	printOnly(env.Stdout, report, finding.FencingOff, finding.Unfenceable)
	if failedTests(tests) > 0 {
		return fmt.Errorf("%s is stored, but does not work; correct it with: quorate resource set %[1]s PARAMETER=VALUE", id)
	}
	return nil
}

func printOnly(w io.Writer, report *health.Report, kinds ...*finding.Kind) {
	printFindings(w, slices.DeleteFunc(slices.Clone(report.Findings), func(f finding.Finding) bool { return !f.Is(kinds...) }))
}
