package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// NewResource returns "quorate resource".
func NewResource(env *cli.Env) *cobra.Command {
	simple := func(use, short string, action edit.Action) *cobra.Command {
		return editCommand(env, &cobra.Command{Use: use, Short: short, Args: cobra.ExactArgs(1)}, func(ctx context.Context, r *runner.Runner, args []string) error {
			return do(ctx, r, edit.Request{Do: action, Resource: args[0]})
		})
	}
	c := &cobra.Command{Use: "resource", Short: "add, change, restart, move and remove resources"}
	c.AddCommand(newResourceAdd(env), newResourceSet(env), newRemove(env), newMove(env), newResourceList(env), newResourceShow(env), newAgents(env, "ocf", "systemd", "lsb"),
		simple("start NAME", "let a stopped resource run again", edit.Start),
		simple("stop NAME", "stop a resource and what depends on it", edit.Stop),
		simple("clear NAME", "end the moves and bans of a resource", edit.Clear),
		newResourceRestart(env), newResourceMaintenance(env), newRetry(env))
	return c
}

func newRetry(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "retry NAME [NODE]", Short: "forget the failures of a resource and try it again",
		Long:    "retry also probes the resource, so that the cluster finds out where it runs.",
		Example: "  quorate resource retry db\n  quorate resource retry --all n2"}
	all := c.Flags().Bool("all", false, "in place of NAME: every resource that has failed")
	c.Args = func(c *cobra.Command, args []string) error {
		if *all {
			return cobra.MaximumNArgs(1)(c, args)
		}
		return cobra.RangeArgs(1, 2)(c, args)
	}
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		if *all {
			return do(ctx, r, edit.Request{Do: edit.RetryAll, Node: optional(args, 0)})
		}
		return do(ctx, r, edit.Request{Do: edit.Retry, Resource: args[0], Node: optional(args, 1)})
	})
}

// definitionFlags are the options that "add" and "set" share.
type definitionFlags struct {
	edit.Definition
	meta, ops []string
}

func bindDefinition(c *cobra.Command) *definitionFlags {
	d, f := new(definitionFlags), c.Flags()
	f.StringArrayVar(&d.meta, "meta", nil, "set a meta attribute, as `NAME=VALUE`")
	f.StringArrayVar(&d.ops, "op", nil, "set a `SETTING` of an operation, such as monitor.interval=5s or start.timeout=2min")
	f.StringSliceVar(&d.Prefer, "prefer", nil, "prefer a node, as `NODE[=SCORE]` (score 100; 10000 for a virtual service)")
	f.StringSliceVar(&d.Avoid, "avoid", nil, "never run on this `NODE`")
	f.StringSliceVar(&d.With, "with", nil, "run only where this `RESOURCE` runs")
	f.StringSliceVar(&d.Apart, "apart", nil, "never run where this `RESOURCE` runs")
	f.StringSliceVar(&d.After, "after", nil, "start after this `RESOURCE`, and stop before it; RESOURCE:promote only starts after that action, RESOURCE:demote only stops after it")
	return d
}

// parse fills the definition with the words of the form NAME=VALUE.
func (d *definitionFlags) parse(params []string) error {
	for to, words := range map[*[]edit.Pair][]string{&d.Params: params, &d.Meta: d.meta, &d.Ops: d.ops} {
		for _, word := range words {
			name, value, ok := strings.Cut(word, "=")
			if !ok || name == "" {
				return exitcode.Errorf(exitcode.Usage, "%q is not NAME=VALUE", word)
			}
			if slices.ContainsFunc(*to, func(p edit.Pair) bool { return p.Name == name }) {
				return exitcode.Errorf(exitcode.Usage, "%s is given twice", name)
			}
			*to = append(*to, edit.Pair{Name: name, Value: value})
		}
	}
	return nil
}

// apply adds or changes a resource. A fence device is tested afterwards.
func (d *definitionFlags) apply(ctx context.Context, r *runner.Runner, action edit.Action, id string, params []string) error {
	if err := d.parse(params); err != nil {
		return err
	}
	report, err := define(ctx, r, edit.Request{Do: action, Resource: id, Definition: d.Definition})
	if err != nil || report == nil {
		return err
	}
	if slices.ContainsFunc(report.Resources, func(x health.Resource) bool { return x.ID == id && strings.HasPrefix(x.Agent, "stonith:") }) {
		return reportDevice(ctx, r.Env, id, report)
	}
	return nil
}

func newResourceAdd(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "add NAME AGENT [PARAMETER=VALUE...]", Short: "add a resource and wait until it runs", Args: cobra.MinimumNArgs(2),
		Long: `add creates a resource with the monitor and timeouts that its agent suggests.

AGENT is a type (IPaddr) or a full name (ocf:heartbeat:IPaddr, systemd:nginx).
"quorate resource agents" lists the agents and their parameters.

A container or virtual machine cannot be stopped by force when its node loses
quorum. It gets a release-timeout that fits its stop timeout, unless --meta or
the configuration gives it one. After a crash its takeover waits that long,
unless a fence device is faster.

A CHECK is process:NAME, or one of "quorate lvs add" that each node makes of
127.0.0.1. It also takes interval=2s, timeout=3s and failures=2. --check is
for a service that works on every node. --follow is for one that elects a leader
itself, such as Patroni: its check passes on one node only, and runs every second.

The notify PROGRAM gets the arguments NAME and gain, loss, fault or stop.`,
		Example: `  quorate resource add front IPaddr ip=192.0.2.9 --check process:haproxy
  quorate resource add writer IPaddr ip=192.0.2.8 --follow 'http:/primary port=8008'
  quorate resource add vip IPaddr ip=192.0.2.10 --group web --prefer n1
  quorate resource add nginx systemd:nginx --group web
  quorate resource add app systemd:app --with vip --after vip`}
	d, f := bindDefinition(c), c.Flags()
	bindServing(c, &d.Definition)
	f.StringVar(&d.Group, "group", "", "append it to this `GROUP`, which is created if needed")
	f.BoolVar(&d.Clone, "clone", false, "run it on every node")
	f.BoolVar(&d.Promotable, "promotable", false, "run it on every node, and promote one")
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		d.Agent = args[1]
		return d.apply(ctx, r, edit.Add, args[0], args[2:])
	})
}

func newResourceSet(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "set NAME [PARAMETER=VALUE...]", Short: "change parameters, operations or placement", Args: cobra.MinimumNArgs(1),
		Long:    "set changes a resource. An empty value removes a setting. A changed parameter\nusually restarts the resource; --dry-run tells. --check replaces all checks.",
		Example: "  quorate resource set vip cidr_netmask=24 --op monitor.interval=5s\n  quorate resource set db --meta resource-stickiness=200"}
	d := bindDefinition(c)
	bindServing(c, &d.Definition)
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		return d.apply(ctx, r, edit.Set, args[0], args[1:])
	})
}

func newMove(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "move NAME NODE", Short: "move a resource to a node", Args: cobra.ExactArgs(2),
		Long: "move pins a resource to a node until \"quorate resource clear\", or for a time.\nIt still fails over if that node fails."}
	span := c.Flags().Duration("for", 0, "end the move after this time, such as 30m or 8h")
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		req := edit.Request{Do: edit.Move, Resource: args[0], Node: args[1]}
		if c.Flags().Changed("for") {
			if *span < time.Second {
				return exitcode.Errorf(exitcode.Usage, "--for must be at least 1s")
			}
			req.Span = fmt.Sprintf("PT%.0fS", span.Seconds())
		}
		report, err := r.Do(ctx, req)
		if err != nil || report == nil {
			return err
		}
		if err = checkMoved(report, req.Resource, req.Node); err != nil && r.Force { // such a move may be meant for later
			fmt.Fprintln(env.Stderr, "warning:", err)
			return nil
		}
		return err
	})
}

// checkMoved fails if a resource has settled elsewhere or is promoted nowhere, as after a failed start or promotion.
func checkMoved(report *health.Report, id, node string) error {
	for _, x := range report.Resources {
		if !x.Within(id) || len(x.Nodes) == 0 { // the runner has reported what should run and does not
			continue
		}
		at := x.Nodes
		if len(x.Promoted) > 0 || slices.ContainsFunc(report.Findings, func(f finding.Finding) bool { return f.Is(finding.NotPromoted) && f.Subject == x.ID }) {
			at = x.Promoted
		}
		if !slices.ContainsFunc(at, func(n string) bool { return strings.EqualFold(n, node) }) {
			return fmt.Errorf("%[1]s has not moved to %[2]s; see quorate why %[1]s. The move is stored and may take effect later, unless another has replaced it; to withdraw it: quorate resource clear %[1]s", id, node)
		}
	}
	return nil
}

func newRemove(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "remove NAME", Short: "stop and remove it, with its constraints", Args: cobra.ExactArgs(1),
		Long: `remove stops a resource while its order and timeouts still apply, and then removes
it. It always waits for the stop. If that would stop other resources too, it needs
--force; they start again afterwards. With --force it also removes a resource whose
stop fails or does not end within --timeout.`}
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		if err := r.Permitted(ctx, func(root *cib.Element) (*edit.Change, error) { return edit.Removal(root, args[0]) }); err != nil {
			return err
		}
		runner.OutlastStop()
		noWait := r.NoWait
		r.NoWait = false
		if _, err := r.Run(ctx, func(root *cib.Element) (*edit.Change, error) { return edit.StopForRemoval(root, args[0]) }); err != nil {
			if !r.Force || exitcode.Of(err) == exitcode.NoSuchObject {
				return err
			}
			fmt.Fprintln(env.Stderr, "warning:", err)
		}
		if r.NoWait = noWait; r.DryRun {
			fmt.Fprintf(env.Stdout, "Then %s and the constraints on it would be removed.\n", args[0])
			return nil
		}
		return do(ctx, r, edit.Request{Do: edit.Remove, Resource: args[0]})
	})
}
