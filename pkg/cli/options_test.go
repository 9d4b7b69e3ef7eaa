package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// TestSpellings has each way to write an option, and values that look like one.
func TestSpellings(t *testing.T) {
	for line, want := range map[string]string{
		"":                    "false   []",
		"-L":                  "false all  []",
		"-qLx":                "true x  []",
		"-qL x y":             "true x  [y]",
		"-L=x y":              "false x  [y]",
		"-L -q":               "true all  []",
		"--list x":            "false x  []",
		"--li=x --qu":         "true x  []",
		"-q x":                "true   [x]",
		"-v -Lx":              "false  -Lx []",
		"-vL x":               "false  L [x]",
		"--old --version":     "false  --version []",
		"-O --help-all":       "false  --help-all []",
		"-Lx -- -L --version": "false x  [-L --version]",
		"--va x":              "try: Unknown option --va",
		"-v":                  "try: Missing argument for -v",
		"-q --version":        Version(),
	} {
		var out strings.Builder
		cmd := &cobra.Command{Use: "try"}
		f := cmd.Flags()
		quiet, list, value := f.BoolP("quiet", "q", false, ""), f.StringP("list", "L", "", ""), f.StringP("value", "v", "", "")
		f.Bool("validate", false, "")
		Optional(f, "list", "all")
		Alias(f, "value", "old", "O")
		Abbreviated(cmd)
		cmd.Run = func(_ *cobra.Command, args []string) { fmt.Fprintln(&out, *quiet, *list, *value, args) }
		Run(&Env{Stdout: &out, Stderr: &out}, cmd, strings.Fields(line))
		if out.String() != want+"\n" {
			t.Errorf("%s: %q, want %q", line, out.String(), want)
		}
	}
}
