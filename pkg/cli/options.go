package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Annotations by which [Run] knows the spellings that pflag has not.
const (
	optional    = "optional-value"
	abbreviated = "abbreviated-options"
)

// Optional lets the value of an option be left out; it is then without. A value that
// is given may be spelled -Lx, -L x, --long=x or --long x.
func Optional(f *pflag.FlagSet, name, without string) {
	o := f.Lookup(name)
	o.NoOptDefVal, o.Annotations = without, map[string][]string{optional: {}}
}

// Alias gives an option a name of old, and a letter unless that is "": scripts have
// them, the help does not.
func Alias(f *pflag.FlagSet, name, old, letter string) {
	o := *f.Lookup(name)
	o.Name, o.Shorthand, o.Hidden = old, letter, true
	f.AddFlag(&o)
}

// Abbreviated lets the long options of a command be cut short as far as they can be
// told apart, as getopt_long(3) does.
func Abbreviated(cmd *cobra.Command) { cmd.Annotations = map[string]string{abbreviated: "yes"} }

// spelledOut returns arguments as pflag reads them, and finds what every command
// understands whatever options it has of its own: the sections of the help, which are
// one page here, and the version. The value of an option is never taken for an option.
func spelledOut(cmd *cobra.Command, args []string) (out []string, version bool) {
	out = make([]string, 0, len(args)) // for nil cobra would take those of the process
	addressed := cmd
	if sub, _, err := cmd.Find(args); err == nil {
		addressed = sub
	}
	for i := 0; i < len(args); i++ {
		if args[i] == "--" {
			return append(out, args[i:]...), false
		}
		word, o, complete := option(cmd, args[i])
		switch {
		case o == nil && (strings.HasPrefix(word, "--help-") || word == "-?"):
			return []string{"--help"}, false
		case o == nil && (word == "--version" || word == "-$") && addressed.Flags().Lookup("version") == nil:
			return nil, true
		case o == nil, complete, i+1 == len(args):
		case o.NoOptDefVal == "":
			i++
			out, word = append(out, word), args[i]
		case o.Annotations[optional] != nil && args[i+1] != "" && args[i+1][0] != '-':
			i++
			word += "=" + args[i]
		}
		out = append(out, word)
	}
	return out, false
}

// option spells one argument out and returns the last option in it, nil if it has none
// that is known; complete tells that its value is in the argument too.
func option(cmd *cobra.Command, arg string) (word string, o *pflag.Flag, complete bool) {
	f := cmd.Flags()
	if long, ok := strings.CutPrefix(arg, "--"); ok {
		name, _, complete := strings.Cut(long, "=")
		if o = f.Lookup(name); o == nil && cmd.Annotations[abbreviated] != "" {
			o = beginningWith(f, name)
		}
		if o == nil {
			return arg, nil, false
		}
		return "--" + o.Name + long[len(name):], o, complete
	}
	for i := 1; i < len(arg) && arg[0] == '-'; i++ {
		rest := arg[i+1:]
		switch o = f.ShorthandLookup(arg[i : i+1]); {
		case o == nil, o.NoOptDefVal == "", rest == "", rest[0] == '=':
			return arg, o, rest != ""
		case o.Annotations[optional] != nil && (digit(rest) || !digit(o.NoOptDefVal)): // -mr is -m -r
			return arg[:i+1] + "=" + rest, o, true
		}
	}
	return arg, nil, false
}

func digit(s string) bool { return s[0] >= '0' && s[0] <= '9' }

// beginningWith returns the only option whose name begins so, or nil. Names of old count
// where no other does.
func beginningWith(f *pflag.FlagSet, prefix string) *pflag.Flag {
	var found []*pflag.Flag
	f.VisitAll(func(o *pflag.Flag) {
		if strings.HasPrefix(o.Name, prefix) {
			found = append(found, o)
		}
	})
	if len(found) > 1 {
		found = slices.DeleteFunc(found, func(o *pflag.Flag) bool { return o.Hidden })
	}
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

// argsError says that a command cannot do anything with the words beside its options.
func argsError(c *cobra.Command, args []string, err error) error {
	var said *exitcode.Exit
	switch {
	case err == nil || errors.As(err, &said):
		return err
	case len(args) == 0:
		return exitcode.Errorf(exitcode.Usage, "%s: an argument is missing; see %s --help", c.CommandPath(), c.CommandPath())
	}
	return exitcode.Errorf(exitcode.Usage, "%s: the arguments are too many, too few or without their option: %s; see %s --help", c.CommandPath(), strings.Join(args, " "), c.CommandPath())
}

// flagError says what is wrong with the options in the tools' words.
func flagError(err error) string {
	var unknown *pflag.NotExistError
	var missing *pflag.ValueRequiredError
	switch {
	case errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() != "":
		return "Unknown option -" + unknown.GetSpecifiedName()
	case errors.As(err, &unknown):
		return "Unknown option --" + unknown.GetSpecifiedName()
	case errors.As(err, &missing) && missing.GetSpecifiedShortnames() != "":
		return "Missing argument for -" + missing.GetSpecifiedName()
	case errors.As(err, &missing):
		return "Missing argument for --" + missing.GetSpecifiedName()
	}
	return err.Error()
}
