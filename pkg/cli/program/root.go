package program

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// group is a section of the help.
type group struct {
	title string // "" keeps its commands out of the help
	// topic is the word after "quorate help" that lists them; "" puts them on the first screen.
	topic string
	// linked commands are also installed under their own name.
	linked bool
}

var (
	daily          = group{title: "Watch and diagnose:"}
	changes        = group{title: "Change the cluster:"}
	lifecycle      = group{title: "Set up and back up:"}
	details        = group{title: "Look closer:", topic: "tools"}
	daemons        = group{title: "Run the daemon, and recover:", topic: "tools"}
	tools          = group{title: "Try and test:", topic: "tools"}
	pacemaker      = group{title: "Pacemaker's commands (also without \"quorate\"):", topic: "classic", linked: true}
	heartbeatGroup = group{title: "Heartbeat's commands (also without \"quorate\"):", topic: "classic", linked: true}
	balancing      = group{title: "Load balancing (also without \"quorate\"):", topic: "classic", linked: true}
	standIns       = group{linked: true} // called by crmsh and pcs
	forAgents      = group{}             // named after Corosync's commands, so linked only where they shadow none
	internal       = group{}             // called by the program itself
)

// command runs one command with its arguments and returns the exit code.
type command func(env *cli.Env, args []string) int

// entry is one line of the command table.
type entry struct {
	name  string
	group group
	new   func(*cli.Env) *cobra.Command
	// run, if set, executes the command, and new only describes it.
	run command
	// oneShot commands compute on the whole document and then end.
	oneShot bool
}

// plain is the entry of a command that parses its own options.
func plain(name string, g group, short string, run command) entry {
	return entry{name: name, group: g, new: Plain(name, short, run), run: run}
}

// fromCobra makes a command of a constructor.
func fromCobra(newCmd func(*cli.Env) *cobra.Command) command {
	return func(env *cli.Env, args []string) int { return cli.Run(env, newCmd(env), args) }
}

// topLevel returns the entries that are not subcommands.
func topLevel() []entry {
	return slices.DeleteFunc(commands(), func(e entry) bool { return strings.Contains(e.name, " ") })
}

func find(name string) (entry, bool) {
	for _, e := range topLevel() {
		if e.name == name {
			return e, true
		}
	}
	return entry{}, false
}

func (e entry) execute(env *cli.Env, args []string) int {
	env = filtered(env, e.name)
	if e.oneShot {
		collectSeldom()
	}
	if e.run != nil {
		return e.run(env, args)
	}
	return cli.Run(env, e.standalone(env), args)
}

// build constructs the command with the subcommands that the table gives it.
func (e entry) build(env *cli.Env) *cobra.Command {
	c := e.new(env)
	for _, sub := range commands() {
		if parent, _, ok := strings.Cut(sub.name, " "); ok && parent == e.name {
			c.AddCommand(sub.new(env))
		}
	}
	if !c.Runnable() {
		c.Args, c.RunE = unknownCommand, func(c *cobra.Command, _ []string) error { return c.Help() }
	}
	if (e.group == pacemaker || e.name == "pacemakerd") && e.name != "cibsecret" && c.RunE != nil { // a secret may be empty
		ignoreEmptyArguments(c)
	}
	c.CompletionOptions.DisableDefaultCmd = true
	return c
}

// ignoreEmptyArguments lets agents pass quoted shell variables that are unset, as Pacemaker's commands do.
func ignoreEmptyArguments(c *cobra.Command) {
	for _, f := range []*func(*cobra.Command, []string) error{&c.RunE, (*func(*cobra.Command, []string) error)(&c.Args)} {
		if with := *f; with != nil {
			*f = func(c *cobra.Command, args []string) error {
				return with(c, slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "" }))
			}
		}
	}
}

// standalone constructs the command without the root above it.
func (e entry) standalone(env *cli.Env) *cobra.Command {
	c := e.build(env)
	if c.Annotations == nil {
		c.Annotations = map[string]string{}
	}
	c.Annotations[cobra.CommandDisplayNameAnnotation] = e.fullName()
	return c
}

func (e entry) fullName() string {
	if e.group.linked {
		return e.name
	}
	return "quorate " + e.name
}

// unknownCommand refuses a word that names no subcommand.
func unknownCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	hint := c.CommandPath() + " --help lists them"
	c.SuggestionsMinimumDistance = 2
	if near := c.SuggestionsFor(args[0]); len(near) > 0 {
		hint = "did you mean " + strings.Join(near, " or ") + "?"
	}
	return exitcode.Errorf(exitcode.Usage, "%s: there is no command %q; %s", c.CommandPath(), args[0], hint)
}

// newRoot builds the whole tree of commands.
func newRoot(env *cli.Env) *cobra.Command {
	cobra.EnableCommandSorting = false
	root := &cobra.Command{
		Use:   "quorate",
		Short: "high-availability cluster manager",
		Long: `Quorate keeps addresses and services running on a cluster of Linux machines, and
moves them when a machine fails.`,
		Example: "  quorate resource add vip IPaddr ip=192.0.2.10\n  quorate status",
		Args:    unknownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return &exitcode.Exit{Code: exitcode.Usage, Err: c.Help()} },
		// A misspelt command is the mistake to report, not the options after it.
		FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true},
	}
	for _, e := range topLevel() {
		title := e.group.title
		if title == "" {
			continue
		}
		if !root.ContainsGroup(title) {
			root.AddGroup(&cobra.Group{ID: title, Title: title})
		}
		c := e.build(env)
		c.GroupID = title
		root.AddCommand(c)
	}
	return root
}

// linkNames are the commands that "make install" links to the binary.
func linkNames() (names []string) {
	for _, e := range topLevel() {
		if e.group.linked {
			names = append(names, e.name)
		}
	}
	slices.Sort(names)
	return names
}

// documented are the commands with man pages and completion.
func documented() Commands {
	all := Commands{}
	for _, e := range topLevel() {
		if e.new != nil {
			all[e.fullName()] = e.standalone
		}
	}
	return all
}
