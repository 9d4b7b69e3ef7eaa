// Package program has the table of commands and picks the one to run.
package program

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/crm"
	"github.com/quorate/quorate/pkg/daemon"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/version"
)

// Main runs the command that the arguments of the process name, and exits.
func Main() { os.Exit(run(cli.System(), os.Args)) }

// asSuccessor is the exit code of "quorate version". A daemon runs that before any restart in place, also one
// by a signal or for another node, and goes on as it is if the new program fails.
func asSuccessor(env *cli.Env) int {
	pid, _ := os.ReadFile(daemon.PIDFile(env.RunDir)) // there may be no daemon
	if strings.TrimSpace(string(pid)) != strconv.Itoa(os.Getppid()) {
		return exitcode.OK
	}
	return exitcode.Of(crm.RefuseUpgrade(context.Background(), env.RunDir))
}

func run(env *cli.Env, args []string) int {
	if provider, typ, ok := agents.ScriptName(args[0]); ok && len(args) > 1 {
		return agents.Main([]string{provider, typ, args[1]}, os.Environ(), env.Stdout, env.Stderr)
	}
	if c, ok := find(strings.TrimSuffix(filepath.Base(args[0]), ".py")); ok { // haresources2cib.py was one
		return c.execute(env, args[1:])
	}
	if len(args) > 1 {
		switch args[1] {
		case "--version", "version":
			fmt.Fprintf(env.Stdout, "quorate %s (feature set %s)\n", version.Version, version.FeatureSet)
			return asSuccessor(env)
		case "--list":
			for _, n := range linkNames() {
				fmt.Fprintln(env.Stdout, n)
			}
			return exitcode.OK
		case "--list-agents":
			for _, n := range agents.Types() {
				fmt.Fprintln(env.Stdout, n)
			}
			return exitcode.OK
		}
		// Only the command that runs is constructed; the whole tree is for the help.
		if c, ok := find(args[1]); ok {
			return c.execute(env, args[2:])
		}
	}
	env = filtered(env, "")
	return cli.Run(env, withTopics(newRoot(env)), args[1:])
}
