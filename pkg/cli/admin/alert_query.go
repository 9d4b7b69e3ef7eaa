package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/alert/cibalert"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

func fetch(ctx context.Context, env *cli.Env) (health.Input, error) {
	c, err := client.Dial(env.RunDir)
	if err != nil {
		return health.Input{}, err
	}
	defer c.Close()
	return health.Fetch(ctx, c)
}

// listed is one alert in "quorate alert list".
type listed struct {
	Name     string   `json:"name"`
	Kind     string   `json:"kind"`
	To       string   `json:"to"`
	Problems []string `json:"problems,omitempty"`
}

func newList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "list the alerts, and what is wrong with them", Args: cobra.NoArgs}
	asJSON := c.Flags().Bool("json", false, "print JSON")
	c.RunE = func(c *cobra.Command, _ []string) error {
		in, err := fetch(c.Context(), env)
		if err != nil {
			return err
		}
		if !*asJSON {
			return printList(env.Stdout, list(in))
		}
		enc := json.NewEncoder(env.Stdout)
		enc.SetEscapeHTML(false)
		enc.SetIndent("", "  ")
		return enc.Encode(list(in))
	}
	return c
}

func list(in health.Input) []listed {
	out := []listed{}
	for _, e := range alerts(in.Root) {
		a := listed{Name: e.ID()}
		a.Kind, a.To = describe(in.Root, e)
		for _, st := range append([]*client.Status{in.Local}, in.Members...) {
			for _, f := range st.Findings {
				if f.Object == a.Name && f.Is(finding.AlertUnusable, finding.AlertFailed) {
					a.Problems = append(a.Problems, f.Text)
				}
			}
		}
		out = append(out, a)
	}
	return out
}

func printList(out io.Writer, all []listed) error {
	if len(all) == 0 {
		fmt.Fprintln(out, "No alerts. Add one with: quorate alert add")
		return nil
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "ALERT\tKIND\tTO")
	for _, a := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\n", a.Name, plain.Line(a.Kind), plain.Line(a.To))
	}
	for _, a := range all {
		for _, text := range a.Problems {
			fmt.Fprintln(w, plain.Line(text))
		}
	}
	return w.Flush()
}

// called reports whether an alert is in use: all are, except for disabled agents.
func called(root, e *cib.Element) bool {
	_, ours := alert.TargetOf(e)
	agents, _ := cibalert.Parse(root)
	return ours || slices.ContainsFunc(agents, func(a cibalert.Agent) bool { return a.Alert == e.ID() })
}

func describe(root, e *cib.Element) (kind, to string) {
	switch t, ours := alert.TargetOf(e); {
	case !called(root, e):
		return "agent", e.Get("path") + " (disabled)"
	case !ours: // its recipients are left out, because they are often URLs with tokens
		return "agent", e.Get("path")
	case t.Kind == alert.Webhook:
		return string(t.Kind), mask.Hidden + strings.TrimSuffix(" for "+t.Template, " for ")
	case t.Server != "":
		return string(t.Kind), t.To + " through " + t.Server
	default:
		return string(t.Kind), t.To
	}
}

func newTest(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "test [NAME]", Short: "send a test message from every node", Args: cobra.MaximumNArgs(1),
		Long: `test tries one alert, or all, from every member, because any of them may have to send it.
An alert agent is told that the node is a member. Success clears the finding about a failed
delivery. It needs root.

Exit code: 0 if every message was delivered, otherwise 1.`}
	only := c.Flags().String("node", "", "send from this `NODE` only")
	c.RunE = func(c *cobra.Command, args []string) error {
		in, err := fetch(c.Context(), env)
		if err != nil {
			return err
		}
		names := args
		if len(args) == 0 {
			for _, e := range alerts(in.Root) {
				if called(in.Root, e) {
					names = append(names, e.ID())
				}
			}
		} else if find(in.Root, args[0]) == nil {
			return notFound(in.Root, args[0])
		}
		if len(names) == 0 {
			return exitcode.Errorf(exitcode.NoSuchObject, "there is no alert to test; add one with: quorate alert add")
		}
		nodes := []string{*only}
		if *only == "" {
			nodes = []string{in.Local.Node}
			for _, m := range in.Local.View.Members {
				nodes = append(nodes, m.Name)
			}
			slices.Sort(nodes)
		}
		return test(c.Context(), env, names, slices.Compact(nodes))
	}
	return c
}

func test(ctx context.Context, env *cli.Env, names, nodes []string) (failed error) {
	for _, name := range names {
		errs := make([]error, len(nodes))
		var wg sync.WaitGroup
		for i, node := range nodes {
			wg.Go(func() {
				_, errs[i] = adminapi.Call(ctx, env.RunDir, node, adminapi.Request{Action: adminapi.TestAlert, Alert: name})
			})
		}
		wg.Wait()
		for i, err := range errs {
			result := "delivered"
			if err != nil {
				result, failed = "FAILED: "+plain.Line(err.Error()), &exitcode.Exit{Code: 1}
			}
			fmt.Fprintf(env.Stdout, "%s from %s: %s\n", name, nodes[i], result)
		}
	}
	return failed
}
