package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/edit/hazard"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// exitDiffers is the exit code of --exit-code if the cluster differs from the file. No error has it.
const exitDiffers = 10

// NewApply returns "quorate apply".
func NewApply(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "apply FILE", Short: "make the cluster what a YAML file describes", Args: cobra.ExactArgs(1),
		Long: `apply shows how the cluster differs from FILE (- is standard input) and what would
start, stop or move. It then makes the change and waits for it. If nothing differs,
it changes nothing. It asks before it removes what the file lacks. Changes of
nodes, ha.cf and the key need root, and reach one node after the other.

Standby, maintenance, temporary moves, stopped resources, drained servers and
promotion scores stay as they are. quorate export writes a file to start from.`,
		Example: "  quorate apply --check cluster.yaml\n  quorate apply --dry-run cluster.yaml\n  quorate apply cluster.yaml --why \"ticket 17\""}
	a, f := &applier{Runner: runner.Runner{Env: env}}, c.Flags()
	a.Bind(f)
	f.BoolVarP(&a.yes, "yes", "y", false, "remove what the file lacks without asking")
	f.StringVar(&a.authkey, "authkey", "", "a `REFERENCE` to the key, file:///PATH or env://NAME, in place of the file's authkey")
	check := f.Bool("check", false, "only look for mistakes in the file; needs no cluster")
	asJSON := f.Bool("json", false, "print the result as JSON, and all else on standard error")
	exitCode := f.Bool("exit-code", false, fmt.Sprintf("with --dry-run, exit with %d if anything differs", exitDiffers))
	c.MarkFlagsMutuallyExclusive("check", "dry-run")
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if *exitCode && !a.DryRun {
			return exitcode.Errorf(exitcode.Usage, "--exit-code goes with --dry-run")
		}
		if *asJSON {
			quiet := *env
			quiet.Stdout, a.Env = env.Stderr, &quiet
		}
		if a.file, err = ReadClusterFile(env, args[0]); err == nil && *check {
			err = a.check(c.Context())
		} else if err == nil {
			a.dir = filepath.Dir(args[0])
			err = a.run(c.Context())
		}
		if *asJSON {
			err = errors.Join(err, a.result.print(env.Stdout, err))
		}
		if err == nil && *exitCode && a.result.Changed {
			return &exitcode.Exit{Code: exitDiffers}
		}
		return err
	}
	return c
}

// ReadClusterFile reads a cluster file; "-" is standard input.
func ReadClusterFile(env *cli.Env, path string) (*clusterfile.File, error) {
	var text []byte
	var err error
	if path == "-" {
		path = "standard input"
		text, err = io.ReadAll(bounded.Reader(env.Stdin, path, bounded.Config))
	} else {
		text, err = bounded.ReadArgument(path, bounded.Config)
	}
	if err != nil {
		return nil, &exitcode.Exit{Code: source.NoInput(err), Err: err}
	}
	f, err := clusterfile.Parse(path, text)
	if err == nil {
		err = diag.Refusal(checkMembership(f))
	}
	return f, refused(err)
}

func refused(err error) error {
	if err == nil {
		return nil
	}
	return &exitcode.Exit{Code: exitcode.DataErr, Err: err}
}

func (a *applier) check(ctx context.Context) error {
	built, err := a.file.Build(ctx, nil, &a.Catalog)
	if err != nil {
		return refused(err)
	}
	// Only the cluster knows whether it is like that already, which would be no reason to refuse the file.
	m := a.file.Membership()
	setup, err := hazard.Read(built.Want, len(m.Nodes) == 2 && m.Arbiter == nil)
	if err != nil {
		return err
	}
	for _, text := range hazard.Added(hazard.Setup{}, setup, func() []hazard.Own { return nil }) {
		built.Warnings = append(built.Warnings, diag.Diagnostic{File: a.file.Name, Text: text})
	}
	a.warn(built.Warnings)
	if len(built.Mistakes) > 0 && !a.Force {
		return &exitcode.Exit{Code: exitcode.Config, Err: diag.Errors(built.Mistakes)}
	}
	a.warn(built.Mistakes)
	if len(built.Warnings)+len(built.Mistakes) == 0 {
		fmt.Fprintf(a.Env.Stdout, "%s has no mistake that shows without the cluster.\n", a.file.Name)
	}
	return nil
}

func (a *applier) warn(list []diag.Diagnostic) {
	for _, d := range list {
		d.Severity = diag.Warning
		fmt.Fprintln(a.Env.Stderr, plain.Line(d.String()))
	}
}

// result is the output of --json.
type result struct {
	// Changed: the cluster has been changed or, with --dry-run, would be.
	Changed bool     `json:"changed"`
	Diff    []string `json:"diff"`
	Actions []action `json:"actions"`
	Removes []string `json:"removes"`
	Error   string   `json:"error,omitempty"`
}

// action is a line of the plan.
type action struct {
	Action   string `json:"action"`
	Resource string `json:"resource"`
	Details  string `json:"details"`
	Reason   string `json:"reason,omitempty"`
}

func (r result) print(w io.Writer, failure error) error {
	if failure != nil {
		r.Error = failure.Error()
	}
	r.Diff, r.Actions, r.Removes = notNil(r.Diff), notNil(r.Actions), notNil(r.Removes)
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(r)
}

func notNil[T any](list []T) []T { return slices.Grow(list, 1) }
