package admin

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/lvs"
	lvsop "github.com/quorate/quorate/pkg/lvs/operate"
)

const syntaxHelp = `A real server is 'HOST[:PORT] [OPTION=VALUE]...', with the options weight,
method, max and min (connection limits) and check. A host name is resolved once,
by this command, unless the option address gives its address.

A check is 'KIND[:REQUEST] [OPTION=VALUE]...', such as http:/health or
'https:/ expect=^OK$ host=www.example.com'. The options are expect, port, address,
timeout, host, status, digest, method, login, database, every and tries. The
default check is tcp for a TCP service and ping for others.

Kinds of checks: ` + lvs.CheckKinds + "."

// serviceFlags holds the flags that add and set share.
type serviceFlags struct {
	flags                  *pflag.FlagSet
	reals, checks, removed []string
	sync, withoutQuorum    string
	syncID                 int
}

func bindServiceDefinition(f *pflag.FlagSet) *serviceFlags {
	d := &serviceFlags{flags: f}
	f.SortFlags = false
	f.StringArrayVar(&d.reals, "real", nil, "a real `SERVER`; repeat for each")
	f.StringArrayVar(&d.checks, "check", nil, "a `CHECK` of each real server; if repeated, all must pass")
	for _, s := range lvs.Settings {
		f.String(s.Name, s.Default, s.Help)
	}
	f.Lookup("anycast").NoOptDefVal = "yes"
	f.StringVar(&d.withoutQuorum, "without-quorum", "", "`ACTION` of the floating addresses on a node without quorum: serve or stop (default: stop)")
	f.StringVar(&d.sync, "sync", "", "`INTERFACE` for the connection sync of all services, or off (default: the first cluster link)")
	f.IntVar(&d.syncID, "sync-id", 0, "`NUMBER` from 1 to 255 that tells clusters on the sync network apart")
	return d
}

// definition returns what the flags name.
func (d *serviceFlags) definition() lvsop.Definition {
	out := lvsop.Definition{Settings: map[string]string{}, Reals: d.reals, Removed: d.removed, Checks: d.checks, SyncID: d.syncID}
	for _, x := range lvs.Settings {
		if f := d.flags.Lookup(x.Name); f.Changed {
			out.Settings[x.Name] = f.Value.String()
		}
	}
	if d.flags.Changed("sync") {
		out.Sync = &d.sync
	}
	if d.flags.Changed("without-quorum") {
		out.WithoutQuorum = cmp.Or(d.withoutQuorum, "stop")
	}
	return out
}

func newLVSAdd(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "add NAME ADDRESS:PORT --real SERVER...",
		Short: "create a virtual service",
		Long: `add sets up the floating address, and on every director the table, the checks,
connection sync and the kernel settings. It prints what the real servers need.

` + syntaxHelp,
		Example: `  quorate lvs add web 192.0.2.10:80 --real 10.0.0.11 --real 10.0.0.12 --check http:/health
  quorate lvs add shop 192.0.2.11:80,443 --real web1 --real web2
  quorate lvs add dns '[2001:db8::10]:53' --protocol udp --method dr --real 2001:db8::11 --check dns`,
		Args: cobra.ExactArgs(2),
	}
	d, ch := bindServiceDefinition(c.Flags()), newChanger(env, c)
	_ = c.Flags().MarkHidden("address")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		reports, err := ch.operate(cmd.Context(), lvsop.Add(args[0], args[1], d.definition()))
		if err != nil {
			return err
		}
		ch.summarise(args[0], reports)
		lvsop.Advise(env.Stdout, ch.setup, args[0], reports)
		return inService(&ch.Runner, ch.before, ch.setup, reports)
	}
	return c
}

func newSet(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "set NAME [flags]",
		Short: "change a virtual service",
		Long: `set changes what the flags name and keeps the rest. --real adds a server or
redefines it, --check replaces all checks, and an empty value restores a default.

` + syntaxHelp,
		Example: "  quorate lvs set web --real 10.0.0.13 --remove-real 10.0.0.11\n  quorate lvs set web --persistent 10m --fallback 10.0.0.99",
		Args:    cobra.ExactArgs(1),
	}
	d := bindServiceDefinition(c.Flags())
	c.Flags().StringArrayVar(&d.removed, "remove-real", nil, "remove this real `SERVER` and drop its connections")
	ch := newChanger(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		reports, err := ch.operate(cmd.Context(), lvsop.Set(args[0], d.definition()))
		if err != nil {
			return err
		}
		ch.summarise(args[0], reports)
		if slices.ContainsFunc([]string{"real", "method", "address", "gateway", "anycast"}, c.Flags().Changed) {
			lvsop.Advise(env.Stdout, ch.setup, args[0], reports)
		}
		return inService(&ch.Runner, ch.before, ch.setup, reports)
	}
	return c
}

func newLVSRemove(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "remove NAME",
		Short: "remove a virtual service, and its address if nothing else uses it",
		Args:  cobra.ExactArgs(1),
	}
	ch := newChanger(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		_, err := ch.operate(cmd.Context(), lvsop.Remove(args[0]))
		return err
	}
	return c
}

// summarise prints the servers of a service, or of all for "".
func (c *changer) summarise(name string, reports []lvs.Report) {
	for _, line := range lvs.ReportLines(lvs.Only(name, reports)) {
		fmt.Fprintln(c.Env.Stdout, line)
	}
	if s := c.setup.Find(name); s != nil {
		printDeviations(c.Env.Stdout, *s, reports)
	}
}
