package admin

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// NewOption returns "quorate option".
func NewOption(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "option", Short: "list and set cluster options, and the defaults of resources"}
	c.AddCommand(newOptionList(env), newOptionSet(env))
	return c
}

func newOptionList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "list the options and defaults that are set", Args: cobra.NoArgs}
	all := c.Flags().Bool("all", false, "also the cluster options that have their default")
	return queryCommand(env, c, func(ctx context.Context, _ []string) ([]edit.Setting, error) {
		root, err := connected(ctx, env, document)
		return edit.Settings(root, *all), err
	}, func(w io.Writer, list []edit.Setting) {
		for _, s := range list {
			fmt.Fprintf(w, "%s\t%s=%s", s.Kind, s.Name, plain.Line(s.Value))
			if s.Default {
				fmt.Fprint(w, " (default)")
			}
			fmt.Fprintln(w)
		}
	}, nil)
}

func newOptionSet(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "set [NAME=VALUE...]", Short: "set cluster options and defaults",
		Long:    "set changes all that is named in one step. An empty value goes back to the default.",
		Example: "  quorate option set cluster-name=shop stonith-action=off\n  quorate option set --meta resource-stickiness=100 --op timeout=60s"}
	d := new(definitionFlags)
	c.Flags().StringArrayVar(&d.meta, "meta", nil, "set the default of a meta attribute for all resources, as `NAME=VALUE`")
	c.Flags().StringArrayVar(&d.ops, "op", nil, "set the default for all operations, as `NAME=VALUE`")
	return editCommand(env, c, func(ctx context.Context, r *runner.Runner, args []string) error {
		if len(args)+len(d.meta)+len(d.ops) == 0 {
			return exitcode.Errorf(exitcode.Usage, "set: name what to set, as NAME=VALUE; quorate option list --all shows the options")
		}
		if err := d.parse(args); err != nil {
			return err
		}
		return do(ctx, r, edit.Request{Do: edit.Options, Definition: d.Definition})
	})
}
