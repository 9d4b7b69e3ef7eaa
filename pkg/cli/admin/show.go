package admin

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

func document(ctx context.Context, c *client.Client) (*cib.Element, error) { return c.Document(ctx) }

func newResourceList(env *cli.Env) *cobra.Command {
	return queryCommand(env, &cobra.Command{Use: "list", Short: "list the resources and where they run", Args: cobra.NoArgs},
		func(ctx context.Context, _ []string) ([]health.Resource, error) {
			report, err := connected(ctx, env, health.Query)
			if err != nil {
				return nil, err
			}
			return report.Resources, nil
		}, printResources, nil)
}

// settings are the values of a resource, by kind and name.
type settings map[string]map[string]string

func newResourceShow(env *cli.Env) *cobra.Command {
	return queryCommand(env, &cobra.Command{Use: "show NAME", Short: "print the settings of a resource, without passwords", Args: cobra.ExactArgs(1)},
		func(ctx context.Context, args []string) (settings, error) {
			root, err := connected(ctx, env, document)
			if err != nil {
				return nil, err
			}
			e, err := edit.Find(root, args[0])
			if err != nil {
				return nil, &exitcode.Exit{Code: exitcode.NoSuchObject, Err: err}
			}
			out := settings{}
			for kind, pairs := range map[string][]edit.Pair{"parameter": edit.Pairs(e, "instance_attributes"), "meta": edit.Pairs(e, "meta_attributes"), "op": edit.Operations(e)} {
				out[kind] = map[string]string{}
				for _, p := range pairs {
					out[kind][p.Name] = edit.Masker().Value(p.Name, p.Value)
				}
			}
			for kind, follow := range map[string]bool{"check": false, "follow": true} {
				for _, p := range edit.Checks(root, e.ID(), follow) {
					if out[kind] == nil {
						out[kind] = map[string]string{}
					}
					out[kind][p.Name] = edit.Masker().Value(p.Name, p.Value)
				}
			}
			return out, nil
		}, func(w io.Writer, s settings) {
			for _, kind := range []string{"parameter", "meta", "op", "check", "follow"} {
				for _, name := range slices.Sorted(maps.Keys(s[kind])) {
					fmt.Fprintf(w, "%s\t%s=%s\n", kind, name, plain.Line(s[kind][name]))
				}
			}
		}, nil)
}

// agentItem is an agent, or a parameter of one.
type agentItem struct {
	Name        string `json:"name"`
	Required    bool   `json:"required,omitempty"`
	Default     string `json:"default,omitempty"`
	Description string `json:"description,omitempty"`
}

func newAgents(env *cli.Env, classes ...string) *cobra.Command {
	return queryCommand(env, &cobra.Command{Use: "agents [AGENT]", Short: "list the agents of this node, or the parameters of one", Args: cobra.MaximumNArgs(1)},
		func(ctx context.Context, args []string) ([]agentItem, error) {
			catalog, items := new(agentmeta.Catalog), []agentItem{}
			if len(args) == 0 {
				for _, class := range classes {
					for _, n := range catalog.List(ctx, class) {
						items = append(items, agentItem{Name: n.String()})
					}
				}
				return items, nil
			}
			_, agent, err := edit.LoadAgent(ctx, catalog, args[0])
			if err != nil {
				return nil, &exitcode.Exit{Code: exitcode.NoSuchObject, Err: err}
			}
			for _, p := range agent.Params {
				if !p.Deprecated {
					items = append(items, agentItem{p.Name, p.Required, p.Default, p.Short})
				}
			}
			return items, nil
		}, func(w io.Writer, items []agentItem) {
			for _, x := range items {
				switch {
				case x.Default != "":
					fmt.Fprintf(w, "%s\t%s (default %s)\n", x.Name, x.Description, x.Default)
				case x.Required:
					fmt.Fprintf(w, "%s\t%s (required)\n", x.Name, x.Description)
				case x.Description != "":
					fmt.Fprintf(w, "%s\t%s\n", x.Name, x.Description)
				default:
					fmt.Fprintln(w, x.Name)
				}
			}
		}, nil)
}

// NewConstraint returns "quorate constraint".
func NewConstraint(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "constraint", Short: "list and remove constraints",
		Long: "Constraints are added by the options --prefer, --avoid, --with, --apart and --after\nof \"quorate resource add\" and \"quorate resource set\"."}
	c.AddCommand(queryCommand(env, &cobra.Command{Use: "list", Short: "list the constraints", Args: cobra.NoArgs},
		func(ctx context.Context, _ []string) ([]edit.Constraint, error) {
			root, err := connected(ctx, env, document)
			return edit.Constraints(root), err
		}, func(w io.Writer, list []edit.Constraint) {
			fmt.Fprintln(w, "ID\tSCORE\tMEANING")
			for _, x := range list {
				fmt.Fprintf(w, "%s\t%s\t%s\n", x.ID, x.Score, x.Text)
			}
		}, nil),
		editCommand(env, &cobra.Command{Use: "remove ID", Short: "remove a constraint", Args: cobra.ExactArgs(1)}, func(ctx context.Context, r *runner.Runner, args []string) error {
			return do(ctx, r, edit.Request{Do: edit.Unconstrain, Name: args[0]})
		}))
	return c
}
