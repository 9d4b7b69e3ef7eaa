package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestHelpListsSwitchesByName(t *testing.T) {
	for _, line := range []string{"sub --help", "help sub"} {
		var out strings.Builder
		root, sub := &cobra.Command{Use: "try"}, &cobra.Command{Use: "sub", Run: func(*cobra.Command, []string) {}}
		root.AddCommand(sub)
		root.PersistentFlags().Bool("json", false, "print JSON")
		sub.Flags().BoolP("force", "f", false, "do it anyway")
		Run(&Env{Stdout: &out, Stderr: &out}, root, strings.Fields(line))
		for _, want := range []string{"  -f, --force   do it anyway\n", "      --json   print JSON\n"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s lacks %q:\n%s", line, want, out.String())
			}
		}
	}
}
