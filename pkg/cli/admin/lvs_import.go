package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
	"github.com/quorate/quorate/pkg/migrate/lvsimport"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/shell"
)

const importHelp = `

It prints the plan, and every line that it does not carry over or whose meaning
changes. It runs no check or script, needs no running cluster, and changes nothing
without --apply. If the file was imported before, it prints the difference, and
--apply makes only that.`

// NewImport returns the parent of the commands that import other programs' configurations.
func NewImport(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "import COMMAND",
		Short: "take over the configuration of another cluster manager or load balancer",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return exitcode.Errorf(exitcode.Usage, "import: name the program to import from; see quorate import --help")
		},
	}
	c.AddCommand(newImportKeepalived(env), newImportLdirectord(env))
	return c
}

func newImportKeepalived(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "keepalived FILE",
		Short: "turn keepalived.conf into addresses and virtual services",
		Long:  "keepalived imports VRRP instances, sync groups, what they track, notify scripts, mail, and\nvirtual servers with their checks. Stop keepalived on all nodes before --apply." + importHelp,
	}
	node := c.Flags().String("node", "", "the `NODE` whose file this is (default: this one)")
	id := c.Flags().String("config-id", "", "the `ID` that selects @ lines (default: the node's name)")
	return importer(env, c, func(_ context.Context, file string, _ *cib.Element) (*lvsimport.Plan, error) {
		host, _ := os.Hostname()
		name := cmp.Or(*node, strings.ToLower(host))
		short, _, _ := strings.Cut(cmp.Or(*node, host), ".")
		own := strings.EqualFold(name, host) && os.Geteuid() == 0
		return lvsimport.Keepalived(file, lvsimport.Host{Node: name, ConfigID: cmp.Or(*id, short), Own: own})
	})
}

func newImportLdirectord(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "ldirectord FILE",
		Short: "turn ldirectord.cf into virtual services",
		Long:  "ldirectord imports virtual services with their checks." + importHelp,
	}
	return importer(env, c, func(ctx context.Context, file string, root *cib.Element) (*lvsimport.Plan, error) {
		return lvsimport.Ldirectord(file, ldirectord.Resolver(ctx), root)
	})
}

func importer(env *cli.Env, c *cobra.Command, read func(ctx context.Context, file string, root *cib.Element) (*lvsimport.Plan, error)) *cobra.Command {
	ch := newChanger(env, c)
	apply := c.Flags().Bool("apply", false, "make the change")
	yes := c.Flags().BoolP("yes", "y", false, "remove without asking what the file had at an earlier import")
	asXML := c.Flags().Bool("xml", false, "print the resulting configuration, for quorate cib plan")
	asYAML := c.Flags().Bool("yaml", false, "print the resulting configuration as a cluster file, for quorate apply")
	c.MarkFlagsMutuallyExclusive("apply", "xml", "yaml")
	c.Args = cobra.ExactArgs(1)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		doc, err := source.Load(cmd.Context(), env, source.Source{})
		if errors.Is(err, client.ErrDown) && !*apply {
			doc, err = &source.Document{Root: cib.Empty("")}, nil
		}
		if err != nil {
			return err
		}
		plan, err := read(cmd.Context(), args[0], doc.Root)
		if errors.Is(err, fs.ErrNotExist) {
			return &exitcode.Exit{Code: exitcode.NoInput, Err: err}
		} else if err != nil {
			return &exitcode.Exit{Code: exitcode.DataErr, Err: err}
		}
		if *asXML || *asYAML {
			printImportPlan(env.Stderr, plan)
		} else {
			printImportPlan(env.Stdout, plan)
		}
		want, err := plan.Apply(doc.Root)
		if ch.whole = plan.Repeats(doc.Root); err == nil && ch.whole && !*asXML && !*asYAML && !ch.DryRun {
			printImportDifference(cmd.Context(), ch, doc.Root, want)
		}
		switch {
		case err != nil:
			return exitcode.Errorf(exitcode.DataErr, "%s: %w", args[0], err)
		case *asYAML:
			err = printFile(cmd.Context(), env, doc, want, plan.Mail)
		case *asXML:
			_, err = want.First("configuration").WriteTo(env.Stdout)
		case *apply && !ch.Force && slices.ContainsFunc(plan.Notes, func(n lvsimport.Note) bool { return n.Fate == lvsimport.Unsafe }):
			return exitcode.Errorf(exitcode.Unsafe, "nothing was changed, because scripts depend on keepalived, and an address could stay on a node that has failed. Correct the lines marked UNSAFE, or add --force.")
		case *apply || ch.DryRun && doc.Live:
			if ch.whole && !ch.DryRun && !*yes {
				if err := confirmImport(env, args[0], doc.Root, want); err != nil {
					return err
				}
			}
			err = storeImport(cmd.Context(), ch, "Import "+args[0], plan, doc.Root, want)
			if plan.Mail != nil && slices.Contains(alert.Targets(doc.Root), *plan.Mail) {
				return err
			}
			return addMail(cmd.Context(), ch, plan.Mail, err)
		default:
			_, err = fmt.Fprintln(env.Stdout, "Nothing was changed. Add --apply to make this change.")
		}
		return err
	}
	return c
}

func storeImport(ctx context.Context, ch *changer, title string, plan *lvsimport.Plan, live, want *cib.Element) (err error) {
	undo := func() {}
	if ch.whole && !ch.DryRun {
		undo, err = startTrackers(ctx, ch, live, want)
	}
	var reports []lvs.Report
	if err == nil {
		reports, err = ch.store(ctx, title, plan.Apply)
	}
	if ch.summarise("", reports); err != nil {
		undo()
	}
	return err
}

func printImportPlan(w io.Writer, p *lvsimport.Plan) {
	section := func(title string, lines []string) {
		if len(lines) > 0 {
			fmt.Fprintf(w, "%s:\n  %s\n\n", title, strings.Join(lines, "\n  "))
		}
	}
	for _, g := range p.Groups {
		section("Group "+g.Name, g.Describe())
	}
	var commands []string
	for _, s := range p.Services {
		commands = append(commands, commandOf(s, importedQuorum(p, s)...))
	}
	if p.Sync != "" && len(commands) > 0 {
		commands[0] += " --sync " + p.Sync
	}
	section("Virtual services", commands)
	if p.Mail != nil {
		section("Mail", []string{mailCommand(*p.Mail)})
	}
	notes := map[lvsimport.Fate][]string{}
	for _, n := range p.Notes {
		notes[n.Fate] = append(notes[n.Fate], n.String())
	}
	section("Not needed", notes[lvsimport.Unneeded])
	section("Carried over with a difference", notes[lvsimport.Changed])
	section("NOT carried over", notes[lvsimport.Dropped])
	section("WARNINGS", notes[lvsimport.Warning])
	section("UNSAFE (--apply needs --force)", notes[lvsimport.Unsafe])
}

// importedQuorum returns the flag of a service whose address is in a group that the plan serves without quorum.
func importedQuorum(p *lvsimport.Plan, s lvs.Service) []string {
	if virtual, _ := s.Floating(); p.ServesWithoutQuorum(virtual) {
		return []string{"--without-quorum serve"}
	}
	return nil
}

func mailCommand(t alert.Target) string {
	text := "quorate alert add " + t.Name + " --mail " + shell.Quote(t.To) + " --smtp " + shell.Quote(t.Server)
	if t.From != "" {
		text += " --from " + shell.Quote(t.From)
	}
	return text
}

// addMail adds the alert of an import, unless that has failed.
func addMail(ctx context.Context, ch *changer, t *alert.Target, err error) error {
	if t == nil {
		return err
	}
	if err == nil {
		err = AddAlert(ctx, &runner.Runner{Env: ch.Env, DryRun: ch.DryRun, Why: ch.Why, NoWait: true}, *t, alert.NoSecret)
	}
	if err != nil {
		fmt.Fprintln(ch.Env.Stderr, "warning: mail is not set up. As root, run: "+mailCommand(*t))
	}
	return err
}
