// Package admin has the commands for running a cluster day to day without XML: status,
// why, doctor, events, resource, constraint, fence, node, stop, apply, export, cib, alert and lvs.
package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// connected runs f with a connection to the local daemon.
func connected[T any](ctx context.Context, env *cli.Env, f func(context.Context, *client.Client) (T, error)) (zero T, _ error) {
	c, err := client.Dial(env.RunDir)
	if err != nil {
		return zero, err
	}
	defer c.Close()
	return f(ctx, c)
}

func query[T any](ctx context.Context, env *cli.Env, req client.Request) (T, error) {
	return connected(ctx, env, func(ctx context.Context, c *client.Client) (T, error) { return client.Query[T](ctx, c, &req) })
}

// queryMembers sends a request to each member at the same time.
func queryMembers[T any](ctx context.Context, env *cli.Env, members []ccm.Member, req client.Request) ([]T, []error) {
	answers, errs := make([]T, len(members)), make([]error, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		own := req
		own.Node = m.Name
		wg.Go(func() { answers[i], errs[i] = query[T](ctx, env, own) })
	}
	wg.Wait()
	return answers, errs
}

// queryCommand makes c print what get returns, as text or, with --json, as JSON. The exit
// code comes from verdict, which may be nil.
func queryCommand[T any](env *cli.Env, c *cobra.Command, get func(context.Context, []string) (T, error), print func(io.Writer, T), verdict func(T) int) *cobra.Command {
	asJSON := c.Flags().Bool("json", false, "print JSON")
	c.RunE = func(c *cobra.Command, args []string) error {
		value, err := get(c.Context(), args)
		if err != nil {
			return err
		}
		if *asJSON {
			enc := json.NewEncoder(env.Stdout)
			enc.SetEscapeHTML(false)
			enc.SetIndent("", "  ")
			err = enc.Encode(value)
		} else {
			table := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
			print(table, value)
			err = table.Flush()
		}
		if err == nil && verdict != nil && verdict(value) != 0 {
			return &exitcode.Exit{Code: verdict(value)}
		}
		return err
	}
	return c
}

// editCommand gives c the options of all editing commands.
func editCommand(env *cli.Env, c *cobra.Command, run func(context.Context, *runner.Runner, []string) error) *cobra.Command {
	r := &runner.Runner{Env: env}
	r.Bind(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error { return run(c.Context(), r, args) }
	return c
}

func do(ctx context.Context, r *runner.Runner, req edit.Request) error {
	_, err := r.Do(ctx, req)
	return err
}

// optional returns an argument that may be absent.
func optional(args []string, i int) string {
	if i < len(args) {
		return args[i]
	}
	return ""
}

func printFindings(w io.Writer, list finding.List) {
	for _, f := range list {
		fmt.Fprintf(w, "  %-8s  %s\n", f.Level, plain.Line(f.Text))
		if f.Remedy != "" {
			fmt.Fprintf(w, "            fix: %s\n", plain.Line(f.Remedy))
		}
	}
}
