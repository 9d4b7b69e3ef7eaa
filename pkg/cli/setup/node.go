package setup

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// NewNodeAdd returns "quorate node add".
func NewNodeAdd(env *cli.Env) *cobra.Command {
	c := &cluster{env: env}
	var arbiter bool
	cmd := &cobra.Command{
		Use:   "add NAME[=ADDRESS[,ADDRESS...]]",
		Short: "add a node to the running cluster, or take a removed one back",
		Long: `add gives a node a vote, updates ha.cf on every member, and prints the quorate join
command to run on the new machine. Resources keep running. NAME is what uname -n
prints there. Give one address for each ucast network, unless NAME resolves to it.

It can be repeated: to finish after an interruption, to update a member that was
down, or to get the join command for a reinstalled machine.`,
		Example: `  quorate node add carol=10.0.0.3
  quorate node add --arbiter witness=10.0.0.9`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return c.add(cmd.Context(), args[0], arbiter) },
	}
	cmd.Flags().BoolVar(&arbiter, "arbiter", false, "the node votes and runs no resources")
	cmd.Flags().BoolVarP(&c.dryRun, "dry-run", "n", false, "check, and change nothing")
	cmd.Flags().BoolVar(&c.force, "force", false, forcePair)
	return cmd
}

func (c *cluster) add(ctx context.Context, arg string, arbiter bool) error {
	if err := c.needQuorum(ctx); err != nil {
		return err
	}
	local, err := c.call(ctx, "", adminapi.Request{Action: adminapi.Inspect})
	if err != nil {
		return err
	}
	// In many set-ups each ha.cf has the addresses of the other nodes only.
	var known []string
	for _, m := range c.status.View.Members {
		r, err := c.call(ctx, m.Name, adminapi.Request{Action: adminapi.Inspect})
		if err != nil {
			return err
		}
		known = append(known, r.Addresses...)
	}
	conf, _, err := hacf.Load(filepath.Join(local.ConfigDir, "ha.cf"), c.status.Node, hacf.Options{})
	if err != nil {
		return exitcode.Errorf(exitcode.Config, "%w", err)
	}
	name, given, _ := strings.Cut(strings.ToLower(arg), "=")
	addresses, err := c.addressesOf(ctx, conf, name, given)
	if err != nil {
		return exitcode.Errorf(exitcode.Usage, "%w", err)
	}
	_, heard := c.elector(name)
	voters := c.voters()
	v, votes := voters[name]
	if !votes {
		v = agree.Voter{Weight: agree.DefaultWeight, Arbiter: arbiter || conf.HasArbiter(name)}
		if err := c.keepsQuorum(name, v); err != nil {
			return err
		}
		voters[name] = v
	} else if arbiter && !v.Arbiter {
		return exitcode.Errorf(exitcode.Usage, "%s is a full node; remove it before you add it as an arbiter", name)
	}
	if err := c.refuseHazards(ctx, "Add "+name, voters); err != nil {
		return err
	}
	if _, err := c.editFiles(ctx, adminapi.Request{Voters: voters, Addresses: addresses, DryRun: true}); err != nil {
		return err
	}
	if c.dryRun {
		c.say("The voters would be: %s. Nothing was changed.", voters.Sentence())
		return nil
	}
	if !votes {
		if err := c.giveVote(ctx, name, v, addresses); err != nil {
			return err
		}
	}
	if heard && !votes {
		c.say("Waiting for %s, which is running, to join.", name)
		if err := c.await(ctx, name+" to join", func() bool {
			e, _ := c.elector(name)
			return v.Arbiter || e.Counts && c.status.View.Has(name)
		}); err != nil {
			return err
		}
	}
	if err := c.updateFiles(ctx, adminapi.Request{Voters: c.voters(), Addresses: slices.Concat(addresses, known)}); err != nil {
		return err
	}
	c.report(name)
	if c.status.View.Has(name) {
		runner.AwaitProbes(ctx, c.env.RunDir)
		c.say("%s is a member.", name)
		return nil
	}
	token, err := laterToken(local.ConfigDir, conf)
	if err != nil {
		return err
	}
	start := "systemctl enable --now quorate (without systemd: quorate run)"
	if v.Arbiter {
		start = "systemctl enable --now quorate-arbiter (without systemd: quorate arbiter)"
	}
	c.say("\nRun this on %s. The token contains the cluster key, so keep it private:\n\n  quorate join %s\n\nThen start it: %s.", name, token, start)
	return nil
}

// addressesOf returns the ucast addresses to add for a node.
func (c *cluster) addressesOf(ctx context.Context, conf *hacf.Config, name, given string) (out []string, err error) {
	ucast := adminapi.Addresses(conf)
	_, known := c.elector(name)
	switch {
	case len(ucast) == 0, given == "" && (known || conf.HasNode(name) || conf.HasArbiter(name)):
		return nil, nil
	case given != "":
		for host := range strings.SplitSeq(given, ",") {
			a, err := resolve(ctx, host)
			if err != nil {
				return nil, err
			}
			if _, own := interfaceOf(a); own && name != c.status.Node {
				return nil, fmt.Errorf("%s is an address of this node, not of %s", a, name)
			}
			out = append(out, a.String())
		}
		return out, nil
	}
	a, err := resolve(ctx, name)
	if err != nil {
		return nil, err
	}
	iface, _ := interfaceOf(a)
	if !slices.Contains(ucast, a.String()) && !slices.ContainsFunc(conf.Media, func(m hacf.Medium) bool { return m.Kind == hacf.Ucast && m.Iface == iface }) {
		return nil, fmt.Errorf("%s resolves to %s, which is not on a heartbeat network (%s); write %s=ADDRESS", name, a, strings.Join(ucast, ", "), name)
	}
	return []string{a.String()}, nil
}

// keepsQuorum refuses a voter whose absence would cost the members their majority.
func (c *cluster) keepsQuorum(name string, v agree.Voter) error {
	voters := c.voters()
	absent := slices.DeleteFunc(voters.Names(), c.running)
	have, total := voters.Votes(c.running)
	if len(absent) == 0 || 2*have > total+v.Weight {
		return nil
	}
	return exitcode.Errorf(exitcode.Quorum, "with %s added the running nodes would have no majority; start or remove %s first", name, strings.Join(absent, ", "))
}

func (c *cluster) giveVote(ctx context.Context, name string, v agree.Voter, addresses []string) error {
	voters := c.voters()
	alone := len(voters) == 1
	if alone { // afterwards this daemon cannot restart until its peer is there
		if err := c.updateFiles(ctx, adminapi.Request{Addresses: addresses}); err != nil {
			return err
		}
		if err := c.awaitPing(ctx); err != nil {
			return err
		}
	}
	c.say("Giving %s a vote.", name)
	change := agree.VoterChange{Name: name, Weight: v.Weight, Arbiter: v.Arbiter}
	err := c.changeVoter(ctx, change)
	if alone && exitcode.Of(err) == exitcode.Quorum {
		// Without twonodes, half of the votes could not admit the newcomer.
		change.Weight = voters[c.status.Node].Weight - 1
		c.say("%s gets %d votes, so that this node keeps its majority meanwhile.", name, change.Weight)
		err = c.changeVoter(ctx, change)
	}
	return err
}

// awaitPing waits until a single node could keep quorum as half of a pair. Where
// there are ping nodes, one must have answered for a takeover time, which exceeds
// deadtime by little more than a second.
func (c *cluster) awaitPing(ctx context.Context) error {
	if !slices.ContainsFunc(c.status.Peers, func(p ccm.PeerStatus) bool { return p.Type == "ping" }) {
		return nil
	}
	local, err := c.call(ctx, "", adminapi.Request{Action: adminapi.Inspect})
	if err != nil {
		return err
	}
	needed, since := local.Deadtime+2*time.Second, time.Now()
	c.say("Waiting until a ping node has answered for %v: quorum will depend on it.", needed)
	return c.await(ctx, "a ping node to answer", func() bool {
		if !slices.ContainsFunc(c.status.Peers, func(p ccm.PeerStatus) bool { return p.Status == "ping" }) {
			since = time.Now()
		}
		return time.Since(since) > needed
	})
}

// report ends a change of one node with what is left to do.
func (c *cluster) report(changed string) {
	voters := c.voters()
	c.say("The voters are: %s.", voters.Sentence())
	for _, name := range voters.Names() {
		switch {
		case name == changed || c.status.View.Has(name):
		case voters[name].Arbiter:
			c.say("Copy ha.cf to the arbiter %s and restart it.", name)
		default:
			c.say("%s is down and keeps its old ha.cf. When it is back, run: quorate node add %s", name, name)
		}
	}
	if len(voters) == 2 {
		fmt.Fprintln(c.env.Stderr, pairWarning)
	}
}

// laterToken returns a token with this node's files as they are now.
func laterToken(dir string, conf *hacf.Config) (string, error) {
	p := &Plan{copied: map[string][]byte{}}
	for _, name := range copiedFiles {
		if name == "haresources" && conf.CRM.Enabled() {
			continue
		}
		b, err := bounded.ReadFile(filepath.Join(dir, name), bounded.Config)
		if err != nil {
			return "", err
		}
		p.copied[name] = b
	}
	return p.Token(), nil
}

// NewNodeRemove returns "quorate node remove".
func NewNodeRemove(env *cli.Env) *cobra.Command {
	c := &cluster{env: env}
	cmd := &cobra.Command{
		Use:   "remove NAME...",
		Short: "remove stopped or dead nodes from the running cluster",
		Long: `remove takes away the votes of nodes that are not running, deletes them from the
configuration, and updates ha.cf on every member. Resources keep running.

Their ucast lines stay: through them a removed node that starts again is told to
run nothing. Delete the lines once the machines are erased.`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return c.remove(cmd.Context(), lowered(args)) },
	}
	cmd.Flags().BoolVarP(&c.dryRun, "dry-run", "n", false, "check, and change nothing")
	cmd.Flags().BoolVar(&c.force, "force", false, forcePair)
	return cmd
}

func lowered(names []string) []string {
	return strings.Fields(strings.ToLower(strings.ReplaceAll(strings.Join(names, " "), ",", " ")))
}

func (c *cluster) remove(ctx context.Context, names []string) error {
	if err := c.needQuorum(ctx); err != nil {
		return err
	}
	if err := c.await(ctx, "a membership without the stopped nodes", func() bool {
		return !slices.ContainsFunc(names, func(name string) bool { return c.status.View.Has(name) && !c.running(name) })
	}); err != nil {
		return err
	}
	if err := c.removable(ctx, names); err != nil {
		return err
	}
	voters := c.voters()
	maps.DeleteFunc(voters, func(name string, _ agree.Voter) bool { return slices.Contains(names, name) })
	if err := c.refuseHazards(ctx, "Remove "+strings.Join(names, ", "), voters); err != nil {
		return err
	}
	if _, err := c.editFiles(ctx, adminapi.Request{Voters: voters, DryRun: true}); err != nil {
		return err
	}
	if c.dryRun {
		c.say("The voters would be: %s. Nothing was changed.", voters.Sentence())
		return nil
	}
	adminapi.WarnOfRemovedHalf(c.env.Stderr, c.status.View, names)
	if err := c.removeEverywhere(ctx, names); err != nil {
		return fmt.Errorf("%w; the removal may have taken effect in part: repeat the command to finish it", err)
	}
	c.report("")
	return nil
}

// removeEverywhere takes nodes out of the voters, the configuration and the members' ha.cf.
func (c *cluster) removeEverywhere(ctx context.Context, names []string) error {
	for _, name := range names {
		c.say("Removing %s.", name)
		if err := c.changeVoter(ctx, agree.VoterChange{Name: name, Remove: true, DespiteLost: true}); err != nil {
			return err
		}
		if err := c.deleteEntry(ctx, name, "node remove "+name); err != nil {
			return err
		}
	}
	// A repeated change is answered once the former voters have stopped counting.
	for _, name := range names[:min(1, len(names))] {
		if err := c.changeVoter(ctx, agree.VoterChange{Name: name, Remove: true}); err != nil {
			return err
		}
	}
	return c.updateFiles(ctx, adminapi.Request{Voters: c.voters()})
}

// removable refuses nodes that are unknown, running, or may still run resources.
func (c *cluster) removable(ctx context.Context, names []string) error {
	local, err := c.call(ctx, "", adminapi.Request{Action: adminapi.Inspect})
	if err != nil {
		return err
	}
	conf, _, err := hacf.Load(filepath.Join(local.ConfigDir, "ha.cf"), c.status.Node, hacf.Options{})
	if err != nil {
		return exitcode.Errorf(exitcode.Config, "%w", err)
	}
	root, err := c.document(ctx)
	if err != nil {
		return err
	}
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{LocalOnly: true})
	if err != nil {
		return err
	}
	for _, name := range names {
		_, known := c.elector(name)
		switch n := res.FindNode(name); {
		case c.running(name):
			return exitcode.Errorf(exitcode.Unavailable, "%s is running; stop it first (quorate stop, on %s), then remove it from another node", name, name)
		case !known && !n.OK() && !conf.HasNode(name) && !conf.HasArbiter(name):
			return exitcode.Errorf(exitcode.NoHost, "there is no node %s; the voters are: %s", name, c.voters().Sentence())
		case n.OK() && (n.Unclean() || n.State().Get("expected") == "member"): // without fencing too: it may have frozen
			return exitcode.Errorf(exitcode.Unsafe, "%s may still run resources: it has neither stopped them all nor been fenced; power it off, then run: stonith_admin --confirm %s", name, name)
		}
	}
	return nil
}
