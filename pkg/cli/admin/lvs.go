package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// NewLVS returns the command lvs.
func NewLVS(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "lvs COMMAND",
		Short: "balance a virtual address over real servers",
		Long: `A virtual service is an address and port whose connections are distributed over
real servers. Its definition lives in the CIB. Every node is a director: it keeps
the kernel's table and checks the real servers, and one of them has the address.`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return exitcode.Errorf(exitcode.Usage, "lvs: no command: one of add, set, remove, weight, drain, enable, status, show; see quorate lvs --help")
		},
	}
	c.AddCommand(newLVSAdd(env), newSet(env), newLVSRemove(env), newWeight(env), newDrain(env), newEnable(env), newStatus(env), newLVSShow(env))
	return c
}

// changer changes the definitions in the running cluster.
type changer struct {
	runner.Runner
	// setup is what the last change stored, in place of before.
	before, setup lvs.Setup
	// missing is what a command waits for besides the directors; see [AwaitDirectors].
	missing func([]lvs.Report) string
	// notes are printed with the plan of the change.
	notes []string
	// whole: the change replaces resources too, and must not take down those that stay.
	whole bool
}

func newChanger(env *cli.Env, c *cobra.Command) *changer {
	ch := &changer{Runner: runner.Runner{Env: env}}
	ch.Bind(c.Flags())
	return ch
}

// change edits the definitions. See [changer.store].
func (c *changer) change(ctx context.Context, title string, f func(*lvs.Setup) error) ([]lvs.Report, error) {
	return c.store(ctx, title, func(root *cib.Element) (*cib.Element, error) { return edited(root, f) })
}

// define is [changer.change] for add and set, which also choose what the service's
// addresses do without quorum.
func (c *changer) define(ctx context.Context, title, name, withoutQuorum string, f func(*lvs.Setup) error) ([]lvs.Report, error) {
	return c.store(ctx, title, func(root *cib.Element) (*cib.Element, error) {
		want, err := edited(root, f)
		if err != nil {
			return nil, err
		}
		setup := lvs.Stored(want)
		e := lvs.NewEditor(want)
		c.notes, err = e.SetWithoutQuorum(root, *setup.Find(name), withoutQuorum)
		return e.Root(), err
	})
}

func edited(root *cib.Element, f func(*lvs.Setup) error) (*cib.Element, error) {
	setup := lvs.Stored(root) // the edit may be the fix; Write validates the result
	if err := f(&setup); err != nil {
		return nil, err
	}
	return lvs.Write(root, setup)
}

// store makes a change and returns the directors' reports once all have it in force. There
// are none with --dry-run and --no-wait.
func (c *changer) store(ctx context.Context, title string, f func(*cib.Element) (*cib.Element, error)) ([]lvs.Report, error) {
	report, err := c.Run(ctx, func(root *cib.Element) (*edit.Change, error) {
		want, err := f(root)
		if err != nil {
			code := exitcode.Of(err)
			if code == exitcode.Error {
				code = exitcode.DataErr
			}
			return nil, exitcode.Errorf(code, "%w\nNothing was changed.", err)
		}
		c.before, c.setup = lvs.Stored(root), lvs.Stored(want)
		change := &edit.Change{Title: title, Live: root, Want: want}
		if c.whole {
			change = edit.Replacement(title, root, want)
		}
		change.Notes, change.Objections = c.notes, append(change.Objections, Objections(ctx, root, want, !c.DryRun && !c.Force)...)
		for _, s := range c.setup.Services {
			old := c.before.Find(s.Name)
			changed := func(setting string) bool { return old == nil || old.Get(setting) != s.Get(setting) }
			if virtual, _ := s.Floating(); virtual.IsValid() && slices.ContainsFunc([]string{"address", "nic", "netmask", "floating"}, changed) {
				change.Subject = lvs.NewEditor(want).Holder(virtual).ID()
			}
		}
		if c.DryRun {
			change.AssumeChecksPass()
		}
		return change, nil
	})
	if err != nil || report == nil || len(c.setup.Services) == 0 {
		return nil, err
	}
	return AwaitDirectors(ctx, &c.Runner, c.missing)
}

func findService(setup *lvs.Setup, name string) (*lvs.Service, error) {
	if s := setup.Find(name); s != nil {
		return s, nil
	}
	var names []string
	for _, s := range setup.Services {
		names = append(names, s.Name)
	}
	return nil, exitcode.Errorf(exitcode.NoSuchObject, "there is no virtual service %q in the CIB; known: %s", name, cmp.Or(strings.Join(names, ", "), "none"))
}
