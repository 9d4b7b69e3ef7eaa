package program

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/version"
)

// This file makes, from the commands themselves, what their users install
// beside them: completion for shells, and man pages.

// Commands are the constructors of commands by name: "quorate NAME" is one that has
// no name of its own.
type Commands map[string]func(*cli.Env) *cobra.Command

// own begins the names of commands that only the program itself has.
const own = "quorate "

// NewCompletion returns the command "quorate completion".
func NewCompletion(env *cli.Env, all Commands) *cobra.Command {
	return &cobra.Command{
		Use:   "completion bash|zsh|fish",
		Short: "print what completes the options of all commands in a shell",
		Long: `completion prints what a shell reads to complete the options of all commands:

  source <(quorate completion bash)

make install puts it where bash-completion, zsh and fish look for it.`,
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			var names, first []string
			for _, name := range slices.Sorted(maps.Keys(all)) {
				short, is := strings.CutPrefix(name, own)
				first = append(first, short)
				if !is {
					names = append(names, name)
				}
			}
			if args[0] == "zsh" { // which reads the first line only until one of these is completed
				fmt.Fprintf(env.Stdout, "#compdef quorate %s\n", strings.Join(names, " "))
			}
			for _, name := range names {
				c := all[name](env)
				c.Use = name
				if err := Completion(env.Stdout, c, args[0]); err != nil {
					return err
				}
			}
			return completeFirst(env.Stdout, append(first, "help"), args[0])
		},
	}
}

// completeFirst completes the first word behind "quorate".
func completeFirst(w io.Writer, names []string, shell string) error {
	form := map[string]string{
		"bash": "complete -o default -W '%s' quorate\n",
		"fish": "complete -c quorate -n __fish_use_subcommand -f -a '%s'\n",
		"zsh": `_quorate_quorate() {
  if ((CURRENT == 2)); then compadd %s; else _files; fi
}
compdef _quorate_quorate quorate
if [ "$funcstack[1]" = _quorate ]; then "_quorate_${service//-/_}"; fi
`,
	}[shell]
	_, err := fmt.Fprintf(w, form, strings.Join(names, " "))
	return err
}

// Completion writes what completes the options of one command in a shell: bash,
// zsh or fish.
func Completion(w io.Writer, c *cobra.Command, shell string) error {
	var long, both []string
	var fish bytes.Buffer
	c.InitDefaultHelpFlag()
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		long = append(long, "--"+f.Name)
		if f.Shorthand != "" {
			long = append(long, "-"+f.Shorthand)
		}
		_, usage := pflag.UnquoteUsage(f)
		usage = strings.NewReplacer("'", "", "[", "(", "]", ")", ":", " -", "\n", " ").Replace(usage)
		arg := ""
		if f.NoOptDefVal == "" {
			arg = ":value:_files"
			fmt.Fprintf(&fish, "complete -c %s -l %s%s -r -d '%s'\n", c.Name(), f.Name, fishShort(f), usage)
		} else {
			fmt.Fprintf(&fish, "complete -c %s -l %s%s -d '%s'\n", c.Name(), f.Name, fishShort(f), usage)
		}
		both = append(both, fmt.Sprintf("'--%s[%s]%s'", f.Name, usage, arg))
		if f.Shorthand != "" {
			both = append(both, fmt.Sprintf("'-%s[%s]%s'", f.Shorthand, usage, arg))
		}
	})
	long = append(long, c.ValidArgs...)
	if words := strings.Join(c.ValidArgs, " "); words != "" {
		both = append(both, fmt.Sprintf("'*: :(%s)'", words))
		fmt.Fprintf(&fish, "complete -c %s -a '%s'\n", c.Name(), words)
	}
	switch shell {
	case "bash":
		fmt.Fprintf(w, "complete -o default -W '%s' %s\n", strings.Join(long, " "), c.Name())
	case "zsh":
		fn := "_quorate_" + strings.ReplaceAll(c.Name(), "-", "_")
		fmt.Fprintf(w, "%s() {\n  _arguments \\\n    %s\n}\ncompdef %s %s\n", fn, strings.Join(both, " \\\n    "), fn, c.Name())
	case "fish":
		_, err := fish.WriteTo(w)
		return err
	default:
		return exitcode.Errorf(exitcode.Usage, "completion: %q is none of bash, zsh and fish", shell)
	}
	return nil
}

func fishShort(f *pflag.Flag) string {
	if f.Shorthand == "" {
		return ""
	}
	return " -s '" + f.Shorthand + "'"
}

// NewMan returns the command "quorate man".
func NewMan(env *cli.Env, all Commands) *cobra.Command {
	return &cobra.Command{
		Use:   "man DIRECTORY",
		Short: "write the man pages of all commands into a directory",
		Args:  cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return exitcode.Errorf(exitcode.CantCreate, "man: %w", err)
			}
			for _, name := range slices.Sorted(maps.Keys(all)) {
				if err := writePages(args[0], name, all[name](env)); err != nil {
					return exitcode.Errorf(exitcode.CantCreate, "man: %w", err)
				}
			}
			return nil
		},
	}
}

// writePages writes the page of a command and, for "quorate NAME", those of its subcommands.
func writePages(dir, name string, c *cobra.Command) error {
	if strings.HasPrefix(name, own) {
		for _, sub := range c.Commands() {
			if err := writePages(dir, name+" "+sub.Name(), sub); err != nil {
				return err
			}
		}
	}
	var page bytes.Buffer
	Man(&page, name, c)
	return os.WriteFile(filepath.Join(dir, strings.ReplaceAll(name, " ", "-")+".8"), page.Bytes(), 0o644)
}

// Man writes the man page of a command.
func Man(w io.Writer, name string, c *cobra.Command) {
	esc := strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace
	line := func(s string) string {
		if strings.HasPrefix(s, ".") || strings.HasPrefix(s, "'") {
			return `\&` + esc(s)
		}
		return esc(s)
	}
	fmt.Fprintf(w, ".TH %s 8 \"\" \"Quorate %s\" \"Cluster administration\"\n.SH NAME\n%s \\- %s\n", strings.ToUpper(esc(strings.ReplaceAll(name, " ", "-"))), esc(version.Version), esc(strings.ReplaceAll(name, " ", "-")), esc(c.Short))
	fmt.Fprintf(w, ".SH SYNOPSIS\n.B %s\n", esc(c.UseLine()))
	if c.Long != "" {
		fmt.Fprintf(w, ".SH DESCRIPTION\n.nf\n")
		for l := range strings.Lines(c.Long) {
			fmt.Fprintf(w, "%s\n", line(strings.TrimRight(l, "\n")))
		}
		fmt.Fprintf(w, ".fi\n")
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(w, ".SH COMMANDS\n")
		for _, g := range append([]*cobra.Group{{}}, c.Groups()...) {
			if g.Title != "" {
				fmt.Fprintf(w, ".SS %s\n", esc(strings.TrimSuffix(g.Title, ":")))
			}
			for _, sub := range c.Commands() {
				if sub.GroupID == g.ID && sub.IsAvailableCommand() {
					fmt.Fprintf(w, ".TP\n.B %s\n%s\n", esc(sub.Name()), line(sub.Short))
				}
			}
		}
	}
	if c.Example != "" {
		fmt.Fprintf(w, ".SH EXAMPLES\n.nf\n%s\n.fi\n", line(c.Example))
	}
	c.InitDefaultHelpFlag()
	titled := false
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		if !titled {
			titled = true
			fmt.Fprintf(w, ".SH OPTIONS\n")
		}
		arg, usage := pflag.UnquoteUsage(f)
		opt := "--" + f.Name
		if f.Shorthand != "" {
			opt = "-" + f.Shorthand + ", " + opt
		}
		if arg != "" {
			opt += " " + arg
		}
		fmt.Fprintf(w, ".TP\n.B %s\n%s\n", esc(opt), line(usage))
	})
	fmt.Fprintf(w, ".SH ENVIRONMENT\n.TP\n.B CIB_file\nwork on this file instead of the running cluster\n.TP\n.B CIB_shadow\nwork on this copy of the configuration (see crm_shadow)\n.TP\n.B HA_RUNDIR\nrun directory of the daemon\n")
}
