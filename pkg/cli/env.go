// Package cli holds what the commands share: their surroundings, their exit
// codes, and how they reach the daemon. Each command lives in a package or file
// of its own and is built by a function of an [Env].
package cli

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
	"github.com/quorate/quorate/pkg/sys/version"
)

// Env is what a command sees of the world.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// RunDir is the daemon's run directory, where its socket lies.
	RunDir string
	// Verbose tells that -V was given.
	Verbose bool
}

// Explains tells whether errors are followed by what they mean in this case. Where
// a program reads what a command says of a file, it gets Pacemaker's words alone;
// people at a terminal, readers with -V and clients of a running cluster get both.
func (env *Env) Explains() bool {
	if env.Verbose || os.Getenv("CIB_file")+os.Getenv("CIB_shadow") == "" {
		return true
	}
	return env.Terminal()
}

// Terminal tells whether a person reads standard error.
func (env *Env) Terminal() bool {
	return plain.Terminal(env.Stderr) != nil
}

// System returns the Env of this process. HA_RUNDIR overrides the default run
// directory /var/run/heartbeat.
func System() *Env {
	dir := os.Getenv("HA_RUNDIR")
	if dir == "" {
		dir = "/var/run/heartbeat"
	}
	return &Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, RunDir: dir}
}

// Explained is an error in the words of Pacemaker's tools, and what it means here.
type Explained struct {
	Words string
	Why   error
}

func (e *Explained) Error() string { return e.Words + "\n" + e.Why.Error() }

// Unwrap returns the explanation.
func (e *Explained) Unwrap() error { return e.Why }

// Explain returns an Exit with an Explained in it.
func Explain(code int, words string, why error) error {
	return &exitcode.Exit{Code: code, Err: &Explained{words, why}}
}

// Words is the text of an error as the reader of this Env gets it.
func (env *Env) Words(err error) string {
	var x *Explained
	if errors.As(err, &x) && !env.Explains() && exitcode.Of(err) != exitcode.Config { // nobody can fix a refused document without the cause
		return x.Words
	}
	return err.Error()
}

// Run executes a command with arguments, prints its error as one line and
// returns the exit code.
func Run(env *Env, cmd *cobra.Command, args []string) int {
	args, only := spelledOut(cmd, args)
	if only {
		fmt.Fprintln(env.Stdout, Version())
		return exitcode.OK
	}
	cmd.SetArgs(args)
	cmd.SetIn(env.Stdin)
	cmd.SetOut(env.Stdout)
	cmd.SetErr(env.Stderr)
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	cmd.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return exitcode.Errorf(exitcode.Usage, "%s: %s", c.Name(), flagError(err))
	})
	checkArgs(cmd)
	listPlainSwitches(cmd)
	err := cmd.Execute()
	if err != nil && err.Error() != "" {
		fmt.Fprintln(env.Stderr, env.Words(err))
	}
	return exitcode.Of(err)
}

// Version is what a command answers to --version.
func Version() string {
	return fmt.Sprintf("Quorate %s (feature set %s)", version.Version, version.FeatureSet)
}

// checkArgs makes wrong arguments of a command and its subcommands usage errors.
func checkArgs(cmd *cobra.Command) {
	if check := cmd.Args; check != nil {
		cmd.Args = func(c *cobra.Command, args []string) error { return argsError(c, args, check(c, args)) }
	}
	for _, sub := range cmd.Commands() {
		checkArgs(sub)
	}
}
