package compat

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
)

// Forms gives --output-as and --output-to to a command that prints to env by itself, as
// it goes, and for which the schema has no elements. What the command adds to the Tool
// is its JSON form; where that is nothing, and in XML, its text stands for it.
func Forms(c *cobra.Command, env *cli.Env) *Tool {
	t, run := &Tool{Env: env, Name: c.Name(), Unnamed: true, Schemaless: true}, c.RunE
	t.flags(c.Flags())
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if err := t.begin(); err != nil {
			return err
		}
		if t.Format == Text && t.To == "-" {
			return run(cmd, args)
		}
		var said strings.Builder
		stdout, stderr := env.Stdout, env.Stderr
		env.Stdout, env.Stderr = t.Text(), &said
		err := run(cmd, args)
		env.Stdout, env.Stderr = stdout, stderr
		for line := range strings.Lines(said.String()) {
			t.Say("%s", strings.TrimSuffix(line, "\n"))
		}
		return t.end(err)
	}
	return t
}
