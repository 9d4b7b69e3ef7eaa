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

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/fence"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// fenceSetup returns what the configuration says about fencing, and its nodes.
func fenceSetup(ctx context.Context, env *cli.Env) (conf *devices.Config, nodes []string, err error) {
	root, err := connected(ctx, env, document)
	if err != nil {
		return nil, nil, err
	}
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{StatusOnly: true})
	if err != nil {
		return nil, nil, err
	}
	for _, n := range res.Nodes() {
		nodes = append(nodes, n.Name())
	}
	return devices.Read(root, res), nodes, nil
}

// fenceDevice is a configured device.
type fenceDevice struct {
	ID       string   `json:"id"`
	Agent    string   `json:"agent"`
	Targets  []string `json:"targets"`
	Possible []string `json:"possible_targets,omitempty"`
	Disabled bool     `json:"disabled,omitempty"`
	Nodes    []string `json:"nodes"`
}

// fenceList tells how the nodes can be fenced.
type fenceList struct {
	Enabled       bool          `json:"enabled"`
	Devices       []fenceDevice `json:"devices"`
	WithoutDevice []string      `json:"without_device,omitempty"`
}

func listFences(conf *devices.Config, nodes []string) fenceList {
	list := fenceList{Enabled: conf.Enabled, WithoutDevice: slices.Clone(nodes)}
	for _, d := range conf.Devices {
		x := fenceDevice{ID: d.ID, Agent: d.Agent, Disabled: d.Disabled, Nodes: d.On}
		for _, node := range nodes {
			switch reach, _ := d.Reach(node); reach {
			case devices.Yes:
				x.Targets = append(x.Targets, node)
			case devices.Unknown:
				x.Possible = append(x.Possible, node)
			default:
				continue
			}
			list.WithoutDevice = slices.DeleteFunc(list.WithoutDevice, func(n string) bool { return n == node && !d.Disabled })
		}
		list.Devices = append(list.Devices, x)
	}
	return list
}

func printFences(w io.Writer, list fenceList) {
	if len(list.Devices) > 0 {
		fmt.Fprintln(w, "DEVICE\tAGENT\tFENCES\tSTATE")
	}
	for _, d := range list.Devices {
		targets, state := strings.Join(d.Targets, ", "), "running on "+strings.Join(d.Nodes, ", ")
		if len(d.Possible) > 0 {
			targets = strings.TrimSpace(targets + " (the device is asked for " + strings.Join(d.Possible, ", ") + ")")
		}
		if d.Disabled {
			state = "disabled"
		} else if len(d.Nodes) == 0 {
			state = "not running"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", d.ID, d.Agent, cmp.Or(targets, "no node"), state)
	}
	if len(list.WithoutDevice) > 0 {
		fmt.Fprintf(w, "No device fences %s.\n", strings.Join(list.WithoutDevice, ", "))
	}
	if !list.Enabled {
		fmt.Fprintln(w, "Fencing is disabled: a node that fails is not fenced.")
	}
}

func newFenceList(env *cli.Env) *cobra.Command {
	return queryCommand(env, &cobra.Command{Use: "list", Short: "list the fence devices and the nodes that they fence", Args: cobra.NoArgs},
		func(ctx context.Context, _ []string) (fenceList, error) {
			conf, nodes, err := fenceSetup(ctx, env)
			if err != nil {
				return fenceList{}, err
			}
			return listFences(conf, nodes), nil
		}, printFences, nil)
}

// newFenceAction returns the command for the action reboot or off.
func newFenceAction(env *cli.Env, action, short, question, done string) *cobra.Command {
	c := &cobra.Command{Use: action + " NODE", Short: short, Args: cobra.ExactArgs(1),
		Long: action + ` has the fence devices act at once, with no shutdown, and waits for their answer.
To move the node's resources away in order, run quorate node standby NODE first.`}
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	limit := c.Flags().Duration("timeout", 10*time.Minute, "how long to wait for the outcome")
	c.RunE = func(c *cobra.Command, args []string) error {
		node := strings.ToLower(args[0])
		conf, nodes, err := fenceSetup(c.Context(), env)
		switch {
		case err != nil:
			return err
		case !slices.Contains(nodes, node):
			return runner.Coded(edit.NotFound("node", args[0], nodes))
		case slices.Contains(listFences(conf, nodes).WithoutDevice, node):
			return exitcode.Errorf(exitcode.NoSuchObject, "no device fences %s; see quorate fence list. If you have powered it off yourself: quorate fence confirm %[1]s", node)
		case !*yes:
			if err := cli.Confirm(env, fmt.Sprintf(question, node)); err != nil {
				return err
			}
		}
		ctx, cancel := context.WithTimeout(c.Context(), *limit)
		defer cancel()
		if err := (fence.Cluster{RunDir: env.RunDir}).Do(ctx, node, action, "the fencing of "+node); err != nil {
			return err
		}
		fmt.Fprintf(env.Stdout, done+"\n", node)
		return nil
	}
	return c
}

func newFenceConfirm(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "confirm NODE", Short: "tell the cluster that a lost node is powered off", Args: cobra.ExactArgs(1),
		Long: `confirm stands in for a fencing: the cluster starts the node's resources elsewhere.
If the node is only cut off, they then run twice, which can destroy shared data.
So the command asks you to type the node's name. It is refused while a member hears
the node. Do not start the node before the command has returned.`}
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	c.RunE = func(c *cobra.Command, args []string) error {
		if node := args[0]; !*yes {
			if err := cli.ConfirmName(env, "If "+node+" still runs, its resources will run twice, which can destroy data. Is it powered off?", node); err != nil {
				return err
			}
		}
		ctx, cancel := context.WithTimeout(c.Context(), 2*time.Minute)
		defer cancel()
		if err := ConfirmOff(ctx, env, args[0]); err != nil {
			return err
		}
		fmt.Fprintf(env.Stdout, "%s counts as fenced until it joins again.\n", args[0])
		return nil
	}
	return c
}

// ConfirmOff tells the cluster that a node is off, and returns when that node may be started.
func ConfirmOff(ctx context.Context, env *cli.Env, node string) error {
	keepDown, err := connected(ctx, env, func(ctx context.Context, c *client.Client) (time.Duration, error) { return fence.Confirm(ctx, c, node) })
	if keepDown > 0 {
		fmt.Fprintf(env.Stderr, "Confirmed. Do not start Quorate on %s for %s: it may still take this node for down. Waiting for that.\n", node, keepDown)
		time.Sleep(keepDown) // beyond the timeout too
	}
	return err
}

func newFenceHistory(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "history [NODE]", Short: "list past and pending fencing, newest first", Args: cobra.MaximumNArgs(1)}
	erase := c.Flags().Bool("clear", false, "forget what has ended, and list what is left")
	return queryCommand(env, c, func(ctx context.Context, args []string) ([]fencing.Event, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		cluster, node := fence.Cluster{RunDir: env.RunDir}, strings.ToLower(optional(args, 0))
		if *erase {
			if err := cluster.Forget(ctx, node); err != nil {
				return nil, err
			}
			events, err := cluster.History(ctx, node) // this node may not have heard of it yet
			return slices.DeleteFunc(events, func(e fencing.Event) bool { return e.Status != fencing.Pending }), err
		}
		return cluster.History(ctx, node)
	}, func(w io.Writer, events []fencing.Event) {
		fmt.Fprintln(w, "ENDED\tNODE\tACTION\tRESULT\tBY\tASKED BY\tREASON")
		for _, e := range events {
			when := "-"
			if e.Completed != 0 {
				when = e.Time().UTC().Format("2006-01-02 15:04:05Z")
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s on %s\t%s\n", when, e.Target, e.Action, e.Status, cmp.Or(e.Delegate, "-"), e.Client, e.Origin, plain.Line(e.Reason))
		}
	}, nil)
}
