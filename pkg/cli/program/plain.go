package program

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
)

// optionIn finds the options that a help text names.
var optionIn = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)(?:^|[\s\[|])(--?[A-Za-z][A-Za-z0-9-]*)`) })

// Plain is what man page and completion are made of for a command that reads its
// options by itself: the text that it prints when it is asked for help.
func Plain(name, short string, run func(*cli.Env, []string) int) func(*cli.Env) *cobra.Command {
	return func(*cli.Env) *cobra.Command {
		var text strings.Builder
		run(&cli.Env{Stdin: strings.NewReader(""), Stdout: &text, Stderr: &text}, []string{"--help"})
		var options []string
		for _, m := range optionIn().FindAllStringSubmatch(text.String(), -1) {
			options = append(options, m[1])
		}
		slices.Sort(options)
		return &cobra.Command{Use: name, Short: short, Long: strings.TrimSpace(text.String()), ValidArgs: slices.Compact(options), Run: func(*cobra.Command, []string) {}}
	}
}
