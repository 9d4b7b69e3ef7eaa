package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// editServer edits a real server of one service, or of all for "".
func editServer(setup *lvs.Setup, name, server string, f func(*lvs.Real) (keep bool)) error {
	if _, err := findService(setup, name); name != "" && err != nil {
		return err
	}
	at, err := lvs.ParseHost(server)
	if err != nil {
		return err
	}
	found := false
	for i := range setup.Services {
		if s := &setup.Services[i]; name == "" || s.Name == name {
			found = s.EditReals(at, f) || found
		}
	}
	if !found {
		return exitcode.Errorf(exitcode.NoSuchObject, "%s is not a real server of %s; see quorate lvs show", server, cmp.Or(name, "any service in the CIB"))
	}
	return nil
}

// target is the arguments [NAME] SERVER.
type target struct{ name, server string }

func targetOf(args []string) target {
	if len(args) == 1 {
		return target{"", args[0]}
	}
	return target{args[0], args[1]}
}

func (t target) String() string { return t.server + " in " + cmp.Or(t.name, "all services") }

func (t target) selects(r lvs.ServerReport) bool {
	server, _ := lvs.ParseHost(t.server)
	at, err := netip.ParseAddrPort(r.Address)
	return err == nil && server.Selects(r.Name, at)
}

// changeServer edits a real server. If that takes it out of service, it must not be the last.
func (c *changer) changeServer(ctx context.Context, title string, t target, takesOut bool, f func(*lvs.Real)) error {
	reports, err := c.change(ctx, title, func(setup *lvs.Setup) error {
		if err := editServer(setup, t.name, t.server, func(r *lvs.Real) bool { f(r); return true }); err != nil || !takesOut || c.Force {
			return err
		}
		doc, err := source.Load(ctx, c.Env, source.Source{})
		if err != nil {
			return err
		}
		return t.leavesAnother(setup, lvs.ReadReports(doc.Root))
	})
	c.summarise(t.name, reports)
	return err
}

// leavesAnother refuses to take out the last working server of a service. Drains count as
// setup has them: the reports may not show one yet that was made a moment ago.
func (t target) leavesAnother(setup *lvs.Setup, reports []lvs.Report) error {
	for _, views := range lvs.ByService(Only(t.name, reports)) {
		s := setup.Find(views[0].Name)
		if s == nil {
			continue
		}
		v, _ := s.Compile() // Write reports a wrong definition
		usable := map[string]bool{}
		for _, r := range v.Reals {
			usable[r.Addr.String()] = r.Weight > 0 && !v.Drained[r.Addr]
		}
		serving, another := false, false
		for _, view := range views {
			for _, r := range view.Servers {
				serving = serving || t.selects(r) && r.Weight > 0
				another = another || r.State == lvs.Up && usable[r.Address]
			}
		}
		if serving && !another {
			return exitcode.Errorf(exitcode.Unsafe, "%s is the last working real server of %s. If this is intended, add --force.", t.server, s.Name)
		}
	}
	return nil
}

func newWeight(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "weight [NAME] SERVER WEIGHT",
		Short:   "set a real server's share of new connections",
		Example: "  quorate lvs weight web 10.0.0.11 3",
		Args:    cobra.RangeArgs(2, 3),
	}
	ch := newChanger(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		t, text := targetOf(args[:len(args)-1]), args[len(args)-1]
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 || n > lvs.MaxWeight {
			return exitcode.Errorf(exitcode.Usage, "weight %q is not a number from 0 to %d", text, lvs.MaxWeight)
		}
		return ch.changeServer(cmd.Context(), fmt.Sprintf("Set the weight of %s to %d", t, n), t, n == 0, func(r *lvs.Real) {
			if r.Weight == 0 && n > 0 && !r.Drained {
				ch.missing = t.returned()
			}
			r.Weight = n
		})
	}
	return c
}

func newEnable(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "enable [NAME] SERVER", Short: "put a drained real server back into service", Args: cobra.RangeArgs(1, 2),
		Long: `enable ends a drain, and returns when the server has passed its check anew and
gets connections. If --timeout ends first, the server stays enabled, and is used
as soon as it passes.`}
	ch := newChanger(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		t := targetOf(args)
		ch.missing = t.returned()
		return ch.changeServer(cmd.Context(), "Enable "+t.String(), t, false, func(r *lvs.Real) { r.Drained = false })
	}
	return c
}

// standbyPatience is how long the directors without the address may take to agree that a server is up.
// One that cannot reach it must not hold up a deployment.
const standbyPatience = 5 * time.Second

// returned waits for a server to be in service; see [AwaitDirectors].
func (t target) returned() func([]lvs.Report) string {
	var lastAbsent time.Time
	return func(reports []lvs.Report) string {
		what := t.absent(reports, lvs.Deciding)
		if what != "" || lastAbsent.IsZero() {
			lastAbsent = time.Now()
		}
		if what == "" && time.Since(lastAbsent) < standbyPatience {
			what = t.absent(reports, func(all []lvs.View) []lvs.View { return all })
		}
		return what
	}
}

// absent says why one of the chosen directors gives the server no connections, or returns "".
func (t target) absent(reports []lvs.Report, choose func([]lvs.View) []lvs.View) string {
	for _, views := range lvs.ByService(Only(t.name, reports)) {
		for _, v := range choose(views) {
			for _, r := range v.Servers {
				switch {
				case !t.selects(r):
				case r.Drained:
					return t.server + ", which somebody has drained again"
				case r.State != lvs.Up:
					return fmt.Sprintf("%s to pass the check of %s (%s)", r.Address, v.Name, plain.Line(r.Reason))
				}
			}
		}
	}
	return ""
}

// drainQuiet is how long a server must have no connection: one that is still in its
// handshake is not counted yet, and directors count once a second.
const drainQuiet = 2 * time.Second

func newDrain(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "drain [NAME] SERVER",
		Short: "send no new connections to a real server",
		Long: `drain sets the server's weight to 0 on every director, in one service or in all.
Established connections continue. The server stays drained through failovers and
restarts until quorate lvs enable.`,
		Example: "  quorate lvs drain web 10.0.0.11 --wait",
		Args:    cobra.RangeArgs(1, 2),
	}
	ch := newChanger(env, c)
	wait := c.Flags().Bool("wait", false, "return only when the server's connections have ended")
	c.MarkFlagsMutuallyExclusive("wait", "no-wait")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		t := targetOf(args)
		err := ch.changeServer(cmd.Context(), "Drain "+t.String(), t, true, func(r *lvs.Real) { r.Drained = true })
		if err != nil || !*wait || ch.DryRun {
			return err
		}
		busyAt, what := time.Now(), "the last connections to end"
		_, err = AwaitDirectors(cmd.Context(), &ch.Runner, func(reports []lvs.Report) string {
			if now := t.undrained(reports); now != "" {
				busyAt, what = time.Now(), now
			} else if time.Since(busyAt) > drainQuiet {
				return ""
			}
			return what
		})
		if err == nil {
			fmt.Fprintf(env.Stdout, "%s has no connections left\n", t.server)
		}
		return err
	}
	return c
}

// undrained says what a drain still waits for, or returns "". The holder of the address
// has the connections; other directors only have copies, which may outlast them.
func (t target) undrained(reports []lvs.Report) string {
	var open uint32
	for _, views := range lvs.ByService(Only(t.name, reports)) {
		for _, v := range lvs.Deciding(views) {
			for _, r := range v.Servers {
				switch {
				case !t.selects(r):
				case !r.Drained:
					return t.server + ", which somebody has enabled again"
				case v.Protocol == "udp":
					open += r.Active + r.Inactive
				default:
					open += r.Active
				}
			}
		}
	}
	if open == 0 {
		return ""
	}
	return fmt.Sprintf("connections to end (%d left)", open)
}
