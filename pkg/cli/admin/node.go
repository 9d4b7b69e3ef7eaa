package admin

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/health"
)

// NewNode returns "quorate node".
func NewNode(env *cli.Env) *cobra.Command {
	mode := func(name, short string, action edit.Action) *cobra.Command {
		c := &cobra.Command{Use: name + " [NODE]", Short: short, Args: cobra.MaximumNArgs(1),
			Long: name + ": " + short + ".\nWithout NODE it means this node. The setting survives a reboot."}
		return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
			if len(args) == 0 {
				st, err := client.StatusAt(ctx, env.RunDir)
				if err != nil {
					return err
				}
				args = []string{st.Node}
			}
			return do(ctx, r, edit.Request{Do: action, Node: args[0]})
		})
	}
	c := &cobra.Command{Use: "node", Short: "add and remove nodes, or take one out of service"}
	c.AddCommand(mode("standby", "move all resources off a node; it keeps its vote", edit.Standby),
		mode("maintenance", "leave the resources of a node running, unmonitored", edit.Maintenance),
		mode("online", "end standby and maintenance", edit.Online),
		queryCommand(env, &cobra.Command{Use: "list", Short: "list the nodes", Args: cobra.NoArgs}, func(ctx context.Context, _ []string) ([]health.Node, error) {
			report, err := connected(ctx, env, health.Glance)
			if err != nil {
				return nil, err
			}
			return report.Nodes, nil
		}, func(w io.Writer, nodes []health.Node) {
			for _, n := range nodes {
				fmt.Fprintln(w, nodeSummary([]health.Node{n}))
			}
		}, nil))
	return c
}
