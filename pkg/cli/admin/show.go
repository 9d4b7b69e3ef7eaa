package admin

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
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

// resourceDetails are the settings and the placement of a resource.
type resourceDetails struct {
	Parameter   map[string]string `json:"parameter"`
	Meta        map[string]string `json:"meta"`
	Op          map[string]string `json:"op"`
	Check       map[string]string `json:"check,omitempty"`
	Follow      map[string]string `json:"follow,omitempty"`
	Resources   []health.Resource `json:"resources"`
	Constraints []edit.Constraint `json:"constraints"`
}

func detailsOf(root *cib.Element, report *health.Report, id string) (resourceDetails, error) {
	e, err := edit.Find(root, id)
	if err != nil {
		return resourceDetails{}, runner.Coded(err)
	}
	masked := func(pairs []edit.Pair) map[string]string {
		out := map[string]string{}
		for _, p := range pairs {
			out[p.Name] = edit.Masker().Value(p.Name, p.Value)
		}
		delete(out, pengine.RestartAttribute)
		return out
	}
	return resourceDetails{
		Parameter: masked(edit.Pairs(e, "instance_attributes")), Meta: masked(edit.Pairs(e, "meta_attributes")), Op: masked(edit.Operations(e)),
		Check: masked(edit.Checks(root, id, false)), Follow: masked(edit.Checks(root, id, true)),
		Resources:   slices.DeleteFunc(slices.Clone(report.Resources), func(x health.Resource) bool { return !x.Within(id) }),
		Constraints: edit.ConstraintsOn(root, e),
	}, nil
}

func printResource(w io.Writer, d resourceDetails) {
	for _, x := range d.Resources {
		what := x.Agent
		if len(x.Parents) > 0 {
			what += ", in " + strings.Join(x.Parents, " in ")
		}
		fmt.Fprintf(w, "resource\t%s (%s) is %s\n", x.ID, what, x.Summary())
	}
	for _, kind := range []struct {
		name   string
		values map[string]string
	}{{"parameter", d.Parameter}, {"meta", d.Meta}, {"op", d.Op}, {"check", d.Check}, {"follow", d.Follow}} {
		for _, name := range slices.Sorted(maps.Keys(kind.values)) {
			fmt.Fprintf(w, "%s\t%s=%s\n", kind.name, name, plain.Line(kind.values[name]))
		}
	}
	for _, c := range d.Constraints {
		if c.Score != "" {
			c.Text += " (score " + c.Score + ")"
		}
		fmt.Fprintf(w, "constraint\t%s: %s\n", c.ID, plain.Line(c.Text))
	}
}

func newResourceShow(env *cli.Env) *cobra.Command {
	return queryCommand(env, &cobra.Command{Use: "show NAME", Short: "print where a resource runs, its settings and its constraints", Args: cobra.ExactArgs(1)},
		func(ctx context.Context, args []string) (resourceDetails, error) {
			root, err := connected(ctx, env, document)
			if err != nil {
				return resourceDetails{}, err
			}
			report, err := connected(ctx, env, health.Query)
			if err != nil {
				return resourceDetails{}, err
			}
			return detailsOf(root, report, args[0])
		}, printResource, nil)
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
