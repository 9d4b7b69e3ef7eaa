package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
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

// quorumChoice returns the value of --without-quorum, or "" if the flag is not given.
func (d *serviceFlags) quorumChoice() string {
	if !d.flags.Changed("without-quorum") {
		return ""
	}
	return cmp.Or(d.withoutQuorum, "stop")
}

// applyTo changes what the flags name.
func (d *serviceFlags) applyTo(ctx context.Context, env *cli.Env, setup *lvs.Setup, s *lvs.Service) error {
	old := lvs.Service{Settings: maps.Clone(s.Settings), Reals: s.Reals}
	for _, x := range lvs.Settings {
		if f := d.flags.Lookup(x.Name); f.Changed {
			s.Settings[x.Name] = f.Value.String()
		}
	}
	if d.flags.Changed("sync") {
		setup.Sync = d.sync
	}
	setup.SyncID = cmp.Or(d.syncID, setup.SyncID)
	if d.flags.Changed("check") {
		s.Checks = slices.DeleteFunc(slices.Clone(d.checks), func(c string) bool { return c == "" })
	}
	for _, text := range d.removed {
		if err := editServer(setup, s.Name, text, func(*lvs.Real) bool { return false }); err != nil {
			return err
		}
	}
	given := lvs.Service{Name: s.Name, Settings: s.Settings, Reals: d.reals}
	notes, err := given.Resolve(&old, ldirectord.Resolver(ctx))
	if err != nil {
		return err
	}
	for _, note := range notes {
		fmt.Fprintln(env.Stderr, "warning:", note)
	}
	var added []string
	for _, text := range given.Reals {
		r, err := lvs.ParseReal(text)
		if err != nil {
			return err
		}
		redefine := func(old *lvs.Real) bool {
			r.Drained = r.Drained || old.Drained
			if r.Name == "" {
				r.Name = old.Name
			}
			*old = r
			return true
		}
		same := r
		if same.Addr = s.Endpoint(r); !s.EditReals(same, redefine) {
			added = append(added, text)
		}
	}
	s.Reals = append(s.Reals, added...)
	return nil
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
		reports, err := ch.define(cmd.Context(), "Add virtual service "+args[0], args[0], d.quorumChoice(), func(setup *lvs.Setup) error {
			s := lvs.Service{Name: args[0], Settings: map[string]string{"address": args[1]}}
			err := d.applyTo(cmd.Context(), env, setup, &s)
			if s.Anycast().IsValid() {
				for name, value := range lvs.AnycastDefaults {
					s.Settings[name] = cmp.Or(s.Settings[name], value)
				}
			}
			setup.Services = append(setup.Services, s)
			return err
		})
		if err != nil {
			return err
		}
		ch.summarise(args[0], reports)
		printAdvice(env.Stdout, ch.setup, args[0], reports)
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
		reports, err := ch.define(cmd.Context(), "Change virtual service "+args[0], args[0], d.quorumChoice(), func(setup *lvs.Setup) error {
			s, err := findService(setup, args[0])
			if err != nil {
				return err
			}
			return d.applyTo(cmd.Context(), env, setup, s)
		})
		if err != nil {
			return err
		}
		ch.summarise(args[0], reports)
		if slices.ContainsFunc([]string{"real", "method", "address", "gateway", "anycast"}, c.Flags().Changed) {
			printAdvice(env.Stdout, ch.setup, args[0], reports)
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
		_, err := ch.change(cmd.Context(), "Remove virtual service "+args[0], func(setup *lvs.Setup) error {
			_, err := findService(setup, args[0])
			ch.notes = setup.Remove(args[0])
			return err
		})
		return err
	}
	return c
}

// summarise prints the servers of a service, or of all for "".
func (c *changer) summarise(name string, reports []lvs.Report) {
	for _, line := range lvs.ReportLines(Only(name, reports)) {
		fmt.Fprintln(c.Env.Stdout, line)
	}
	if s := c.setup.Find(name); s != nil {
		printDeviations(c.Env.Stdout, *s, reports)
	}
}
