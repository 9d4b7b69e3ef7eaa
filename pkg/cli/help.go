package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// plainSwitch hides from pflag that a value is boolean, which it would list as "--force[=true|false]".
type plainSwitch struct{ pflag.Value }

// listPlainSwitches makes the help of a command and its subcommands list an option without a value by its name alone.
func listPlainSwitches(cmd *cobra.Command) {
	usage := cmd.UsageFunc()
	cmd.SetUsageFunc(func(c *cobra.Command) error {
		for _, flags := range []*pflag.FlagSet{c.LocalFlags(), c.InheritedFlags()} {
			flags.VisitAll(func(f *pflag.Flag) {
				if f.Value.Type() == "bool" {
					f.Value = plainSwitch{f.Value}
				}
			})
		}
		return usage(c)
	})
}
