package admin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

type stopper struct {
	env                *cli.Env
	all, force, dryRun bool
	timeout            time.Duration
	// warned are the warnings that have been printed.
	warned map[string]bool
}

// NewStop returns "quorate stop".
func NewStop(env *cli.Env) *cobra.Command {
	s := stopper{env: env}
	c := &cobra.Command{Use: "stop", Short: "stop the daemon of this node, or the whole cluster", Args: cobra.NoArgs,
		Long: `stop moves the resources of this node away and ends its daemon. It refuses if the
other nodes would lose quorum, or if a replica that does not replicate would become
the primary. With --all, every resource is stopped in order and every member's
daemon ends; arbiters keep running.`,
		RunE: func(c *cobra.Command, _ []string) error { return s.run(c.Context()) }}
	f := c.Flags()
	f.BoolVar(&s.all, "all", false, "stop all nodes")
	f.BoolVar(&s.force, "force", false, "stop even if the others lose quorum, or writes may be lost")
	f.BoolVarP(&s.dryRun, "dry-run", "n", false, "only say what would be stopped")
	f.DurationVar(&s.timeout, "timeout", 20*time.Minute, "how long to wait")
	return c
}

func (s stopper) run(ctx context.Context) error {
	c, err := client.Dial(s.env.RunDir)
	if errors.Is(err, client.ErrDown) && isArbiter() {
		fmt.Fprintln(s.env.Stderr, "note: this machine is an arbiter; stop that with: systemctl stop quorate-arbiter")
	}
	if errors.Is(err, client.ErrDown) && !s.all {
		fmt.Fprintln(s.env.Stdout, "The daemon is not running.")
		return s.awaitGuard(ctx, s.timeout)
	}
	if err != nil {
		return err
	}
	defer c.Close()
	in, err := s.fetch(ctx, c)
	if err != nil {
		return err
	}
	others, err := s.others(in)
	if err != nil {
		return err
	}
	careful := !s.all && !s.force
	if careful {
		if err := s.keepsWrites(ctx, c, in); err != nil {
			return err
		}
	}
	nodes := append([]string{in.Local.Node}, others...)
	s.warned = map[string]bool{}
	s.warnOfUnmanaged(in, nodes)
	if s.dryRun {
		fmt.Fprintf(s.env.Stdout, "Would stop %s (dry run)\n", strings.Join(nodes, ", "))
		return nil
	}
	_, untold := adminapi.ReadDeparted(s.env.RunDir)
	// A daemon without resources may be gone before its answer is written.
	if _, err := c.Do(ctx, &client.Request{Verb: client.VerbStop, Others: others, KeepQuorum: careful}); err != nil && !daemonDown(err) {
		return err
	}
	fmt.Fprintf(s.env.Stdout, "Stopping %s\n", strings.Join(nodes, ", "))
	joined, err := s.await(ctx, in.Local.Node, nodes)
	if err != nil || !s.all {
		return err
	}
	others = append(others, joined...)
	if len(in.Local.View.Lost) > 0 {
		if err := unreleased(in); err != nil {
			return err
		}
	}
	if untold != nil && len(others) > 0 {
		fmt.Fprintf(s.env.Stderr, "warning: this daemon does not record whether the other nodes have stopped; check %s\n", strings.Join(others, ", "))
		return nil
	}
	return s.unconfirmed(others)
}

// keepsWrites refuses a stop that would replace a primary with a replica that does not replicate,
// and warns of other resources that would not work afterwards.
func (s stopper) keepsWrites(ctx context.Context, c *client.Client, in health.Input) error {
	change, err := edit.Request{Do: edit.Standby, Node: in.Local.Node}.Change(ctx, in.Root, nil, time.Now())
	if err != nil {
		return nil // a node that is not in the configuration runs nothing
	}
	p := &edit.Proposal{Change: change}
	if p.Plan, _ = plan.Preview(change.Live, change.Want, true); p.Plan != nil { // a configuration that cannot be read must not prevent the stop
		p.Warnings = p.StrandedFollowers(p.Plan.Result) // the machine may be shutting down
	}
	err = p.CheckFitness(ctx, c)
	for _, text := range p.Warnings {
		fmt.Fprintln(s.env.Stderr, "warning:", plain.Line(text))
	}
	if err != nil || len(p.Objections) == 0 {
		return err
	}
	return exitcode.Errorf(exitcode.Unsafe, "refused: %s; or use --force", strings.Join(p.Objections, "\n  "))
}

// statusLag is how long a member may take to learn of a fencing or confirmation that has just returned.
const statusLag = 2 * time.Second

// fetch returns the state by which the stop is judged, for there is no daemon to ask afterwards.
func (s stopper) fetch(ctx context.Context, c *client.Client) (health.Input, error) {
	for end := time.Now().Add(statusLag); ; time.Sleep(100 * time.Millisecond) {
		in, err := health.Fetch(ctx, c)
		if err != nil || !s.all || len(in.Local.View.Lost) == 0 || unreleased(in) == nil || time.Now().After(end) {
			return in, err
		}
	}
}

// unconfirmed fails unless the local daemon has seen these nodes finish their stops. It also ends
// before them if it is killed or loses contact with them.
func (s stopper) unconfirmed(others []string) error {
	left, _ := adminapi.ReadDeparted(s.env.RunDir) // what cannot be read confirms nothing
	others = slices.DeleteFunc(slices.Clone(others), func(node string) bool { return slices.Contains(left, node) })
	if len(others) == 0 {
		return nil
	}
	return exitcode.Errorf(exitcode.Unavailable, "resources may still run on %s: this daemon ended without news of their stop; run quorate stop there", strings.Join(others, ", "))
}

// warnOfUnmanaged names the resources that the stop of these nodes leaves running.
func (s stopper) warnOfUnmanaged(in health.Input, nodes []string) {
	res, err := pengine.Schedule(in.Root, time.Now(), pengine.Options{LocalOnly: true})
	if err != nil {
		return // a configuration that cannot be read must not prevent the stop
	}
	for _, instances := range health.Primitives(res) {
		r := health.Describe(instances)
		// The maintenance of a node leaves the instances of a clone on other nodes managed.
		var kept []string
		if unmanaged := slices.DeleteFunc(slices.Clone(instances), pengine.Resource.Managed); len(unmanaged) > 0 {
			if u := health.Describe(unmanaged); u.State == health.Unmanaged {
				kept = u.Nodes
			}
		}
		for _, node := range nodes {
			switch {
			case slices.Contains(kept, node):
				s.warnOnce(fmt.Sprintf("%s is unmanaged, and keeps running on %s", r.ID, node))
			case !instances[0].Managed() && slices.Contains(r.Unprobed, node):
				s.warnOnce(fmt.Sprintf("%s is unmanaged, and may keep running on %s", r.ID, node))
			}
		}
	}
}

func (s stopper) warnOnce(text string) {
	if !s.warned[text] {
		s.warned[text] = true
		fmt.Fprintln(s.env.Stderr, "warning:", text)
	}
}

// unreleased fails if a lost node may run a resource, so that no script takes the cluster for stopped.
func unreleased(in health.Input) error {
	res, err := pengine.Schedule(in.Root, time.Now(), pengine.Options{LocalOnly: true})
	if err != nil {
		return err
	}
	for _, instances := range health.Primitives(res) {
		if r := health.Describe(instances); len(r.Unreleased) > 0 {
			return exitcode.Errorf(exitcode.Unavailable, "%s may still run on %s, which is out of reach; stop it there", r.ID, strings.Join(r.Unreleased, ", "))
		}
	}
	for _, n := range res.Nodes() {
		if !n.Online() && n.Unclean() {
			return exitcode.Errorf(exitcode.Unavailable, "%s is out of reach and not known to be down; make sure that it runs nothing", n.Name())
		}
	}
	return nil
}

// awaitGuard waits for the stop of what the daemon has left if it has died.
func (s stopper) awaitGuard(ctx context.Context, timeout time.Duration) error {
	if s.dryRun || os.Getenv(client.EnvServer) != "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return guard.AwaitRelease(ctx, s.env.RunDir, s.env.Stdout)
}

// others returns the other nodes to stop, or why the stop is refused.
func (s stopper) others(in health.Input) (names []string, err error) {
	st := in.Local
	if !s.all {
		if s.force {
			return nil, nil
		}
		return nil, in.StopRefusal(nil)
	}
	for _, p := range st.Peers {
		switch {
		case p.Name == st.Node || !st.View.Has(p.Name):
		case p.Slow || slices.ContainsFunc(in.Members, func(m *client.Status) bool { return m.Node == p.Name }):
			names = append(names, p.Name)
		default:
			return nil, exitcode.Errorf(exitcode.Unavailable, "nothing was stopped: %s does not answer; stop it there first", p.Name)
		}
	}
	if len(st.View.Lost) > 0 {
		fmt.Fprintf(s.env.Stderr, "warning: out of reach, and not stopped from here: %s\n", strings.Join(st.View.Lost, ", "))
	}
	return names, nil
}

// await prints what is still active on the nodes, until the local daemon has ended. It returns
// the other nodes that were members meanwhile.
func (s stopper) await(ctx context.Context, self string, nodes []string) (joined []string, err error) {
	printed := map[string]bool{}
	for begun := time.Now(); time.Since(begun) < s.timeout; time.Sleep(200 * time.Millisecond) {
		root, err := connected(ctx, s.env, document)
		if errors.Is(err, client.ErrDown) {
			fmt.Fprintf(s.env.Stdout, "The daemon on %s has stopped.\n", self)
			return joined, s.awaitGuard(ctx, s.timeout-time.Since(begun))
		}
		if st, err := client.StatusAt(ctx, s.env.RunDir); err == nil {
			for _, m := range st.View.Members {
				if !slices.Contains(nodes, m.Name) && !slices.Contains(joined, m.Name) {
					joined = append(joined, m.Name)
				}
			}
		}
		report, err := health.Assess(health.Input{Root: root, Now: time.Now()})
		if err != nil {
			continue // the daemon is closing
		}
		s.warnOfUnmanaged(health.Input{Root: root}, nodes) // a maintenance may have begun since
		for _, n := range report.Nodes {
			if line := fmt.Sprintf("  %s is unclean: this stop, and starts on other nodes, may wait for it; see quorate status", n.Name); n.State == health.Unclean && !printed[line] {
				printed[line] = true
				fmt.Fprintln(s.env.Stdout, line)
			}
		}
		for _, r := range report.Resources {
			line := fmt.Sprintf("  waiting for %s to stop", r.ID)
			if r.State == health.Blocked || r.State == health.Failed {
				line = fmt.Sprintf("  %s is %s; see quorate status", r.ID, r.Summary())
			}
			if !printed[line] && r.State != health.Unmanaged && slices.ContainsFunc(r.Nodes, func(n string) bool { return slices.Contains(nodes, n) }) {
				printed[line] = true
				fmt.Fprintln(s.env.Stdout, line)
			}
		}
	}
	return nil, exitcode.Errorf(exitcode.Timeout, "the daemon is still stopping after %v; see quorate status", s.timeout)
}
