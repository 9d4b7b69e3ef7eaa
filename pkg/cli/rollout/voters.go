package rollout

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/edit/outcome"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// carriesOn reports whether those of the voters that run have a quorum.
func (c *Cluster) carriesOn(voters agree.Voters, runs func(string) bool) bool {
	have, total := voters.Votes(runs)
	return 2*have > total || have > 0 && c.isPair(voters)
}

// leaving returns the machines to remove, those that are down first: each removal then makes the next stop safer.
func (c *Cluster) leaving(p Plan) []string {
	down := slices.DeleteFunc(slices.Clone(p.Remove), c.Running)
	return append(down, slices.DeleteFunc(slices.Clone(p.Remove), func(name string) bool { return !c.Running(name) })...)
}

// checkVoters goes through the changes of votes in their order.
func (c *Cluster) checkVoters(ctx context.Context, p Plan) error {
	if p.Voters == nil {
		return nil
	}
	if err := c.awaitDeparture(ctx, p.Remove); err != nil {
		return err
	}
	voters := c.Voters()
	for _, name := range c.leaving(p) {
		var err error
		switch {
		case !c.Running(name):
			err = c.released(ctx, name)
		case !p.Stop:
			err = exitcode.Errorf(exitcode.Unavailable, "%s is running; stop it first (quorate stop, on %[1]s), then remove it from another node", name)
		case name == c.Status.Node:
			err = exitcode.Errorf(exitcode.Unavailable, "%s cannot remove itself; run this on a node that stays", name)
		case !c.carriesOn(voters, func(x string) bool { return x != name && c.counts(x) }):
			err = exitcode.Errorf(exitcode.Quorum, "without %s the running nodes would have no majority; start %s first", name, c.absent(voters))
		}
		if err != nil {
			return err
		}
		delete(voters, name)
	}
	if next := c.nextVote(voters, p.Voters); next == "" && !maps.Equal(voters, p.Voters) {
		return exitcode.Errorf(exitcode.Quorum, "with the voters %s the running nodes would have no majority; start or remove %s first", p.Voters.Sentence(), c.absent(voters))
	}
	return c.refuseHazards(ctx, p.Title, p.Voters)
}

// counts reports whether a voter runs and its votes count.
func (c *Cluster) counts(name string) bool {
	e, _ := c.Elector(name)
	return c.Running(name) && e.Counts
}

func (c *Cluster) absent(voters agree.Voters) string {
	return strings.Join(slices.DeleteFunc(voters.Names(), c.counts), ", ")
}

// WarnOfAbsent names the voters that do not run, if the cluster cannot lose another.
func (c *Cluster) WarnOfAbsent() {
	voters := c.Voters()
	absent := slices.DeleteFunc(voters.Names(), c.Running)
	if len(absent) > 0 && slices.ContainsFunc(voters.Names(), func(failed string) bool {
		return !c.carriesOn(voters, func(name string) bool { return name != failed && c.Running(name) })
	}) {
		fmt.Fprintf(c.Env.Stderr, "warning: the votes of %s are missing, so one more failure costs the quorum. Start Quorate there, after quorate init --file on a new machine, or take it out of the file.\n", strings.Join(absent, ", "))
	}
}

// nextVote returns a voter that can get its wanted votes without costing the members their majority, or "".
func (c *Cluster) nextVote(have, want agree.Voters) string {
	for _, name := range want.Names() {
		old, votes := have[name]
		next := maps.Clone(have)
		next[name] = want[name]
		if (!votes || old != want[name]) && (len(have) == 1 || c.carriesOn(next, c.counts)) {
			return name
		}
	}
	return ""
}

// awaitDeparture waits until those of the nodes that have stopped are out of the view.
func (c *Cluster) awaitDeparture(ctx context.Context, names []string) error {
	return c.Await(ctx, "a membership without the stopped nodes", func() bool {
		return !slices.ContainsFunc(names, func(name string) bool { return c.Status.View.Has(name) && !c.Running(name) })
	})
}

// released refuses a node that is down and may still run resources.
func (c *Cluster) released(ctx context.Context, name string) error {
	root, err := c.Document(ctx)
	if err != nil {
		return err
	}
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{LocalOnly: true})
	if err != nil {
		return err
	}
	if n := res.FindNode(name); n.OK() && (n.Unclean() || n.State().Get("expected") == "member") { // without fencing too: it may have frozen
		return exitcode.Errorf(exitcode.Unsafe, "%s may still run resources: it has neither stopped them all nor been fenced; power it off, then run: quorate fence confirm %[1]s", name)
	}
	return nil
}

// stop ends the daemon of a voter, and waits until its resources have moved.
func (c *Cluster) stop(ctx context.Context, name string) error {
	c.Say("Stopping %s. Disable the service there; quorate init --file can set it up again.", name)
	if _, err := c.ask(ctx, name, adminapi.Sync{Leave: true}, 1); err != nil && exitcode.Of(err) != exitcode.Timeout { // it may end before it answers
		return err
	}
	if err := c.Await(ctx, name+" to stop", func() bool { return !c.Running(name) && !c.Status.View.Has(name) }); err != nil {
		return err
	}
	return adminapi.Retry(ctx, func() error { return c.released(ctx, name) }, nil)
}

// remove takes machines out of the voters and the configuration.
func (c *Cluster) remove(ctx context.Context, p Plan) error {
	for _, name := range c.leaving(p) {
		if _, votes := c.Voters()[name]; votes && c.Running(name) && p.Stop {
			if err := c.stop(ctx, name); err != nil {
				return err
			}
		}
		adminapi.WarnOfRemovedHalf(c.Env.Stderr, c.Status.View, []string{name})
		c.Say("Removing %s.", name)
		if err := c.changeVoter(ctx, agree.VoterChange{Name: name, Remove: true, DespiteLost: true}); err != nil {
			return err
		}
		if err := c.DeleteEntry(ctx, name, "node remove "+name); err != nil {
			return err
		}
		// A repeated change is answered once the former voters have stopped counting.
		if err := c.changeVoter(ctx, agree.VoterChange{Name: name, Remove: true}); err != nil {
			return err
		}
	}
	return nil
}

// addAndRoll gives votes and changes ha.cf. If the new voters are too many to be absent together, it does so in several steps.
func (c *Cluster) addAndRoll(ctx context.Context, p Plan) error {
	change, want := p.adding(), maps.Clone(p.Voters)
	if want == nil {
		return c.roll(ctx, change)
	}
	for {
		var added []string
		for name := c.nextVote(c.Voters(), want); name != ""; name = c.nextVote(c.Voters(), want) {
			if err := c.giveVote(ctx, name, want[name]); err != nil {
				return err
			}
			want[name], added = c.Voters()[name], append(added, name)
		}
		change.Voters = c.Voters()
		if err := c.roll(ctx, change); err != nil {
			return err
		}
		if err := c.awaitJoins(ctx, added); err != nil || maps.Equal(change.Voters, want) {
			return err
		}
		if c.nextVote(c.Voters(), want) == "" {
			return exitcode.Errorf(exitcode.Quorum, "with further voters the running nodes would have no majority; set up and start %s first", c.absent(c.Voters()))
		}
	}
}

// awaitJoins waits for those of the new voters that run already.
func (c *Cluster) awaitJoins(ctx context.Context, names []string) error {
	for _, name := range names {
		if !c.hearsUs(name) {
			continue
		}
		c.Say("Waiting for %s, which is running, to join.", name)
		if err := c.Await(ctx, name+" to join", func() bool {
			e, _ := c.Elector(name)
			return e.Counts && (e.Arbiter || c.Status.View.Has(name))
		}); err != nil {
			return err
		}
		if err := c.awaitVoter(ctx, name, c.Edition(), func(r *adminapi.Report) bool { return r.Ready && !r.Restarts() }); err != nil {
			return err
		}
		outcome.AwaitProbes(ctx, c.Env.RunDir)
	}
	return nil
}

func (c *Cluster) giveVote(ctx context.Context, name string, v agree.Voter) error {
	voters := c.Voters()
	alone := len(voters) == 1
	if alone {
		if err := c.awaitPing(ctx); err != nil {
			return err
		}
	}
	c.Say("Giving %s its votes.", name)
	change := agree.VoterChange{Name: name, Weight: v.Weight, Arbiter: v.Arbiter}
	err := c.changeVoter(ctx, change)
	if alone && exitcode.Of(err) == exitcode.Quorum {
		// Without twonodes, half of the votes could not admit the newcomer.
		change.Weight = voters[c.Status.Node].Weight - 1
		c.Say("%s gets %d votes, so that this node keeps its majority meanwhile.", name, change.Weight)
		err = c.changeVoter(ctx, change)
	}
	return err
}

// awaitPing waits until a single node could keep quorum as half of a pair. Where
// there are ping nodes, one must have answered for a takeover time, which exceeds
// deadtime by little more than a second.
func (c *Cluster) awaitPing(ctx context.Context) error {
	if !slices.ContainsFunc(c.Status.Peers, func(p ccm.PeerStatus) bool { return p.Type == "ping" }) {
		return nil
	}
	local, err := c.Call(ctx, "", adminapi.Request{Action: adminapi.Inspect})
	if err != nil {
		return err
	}
	needed, since := local.Deadtime+2*time.Second, time.Now()
	c.Say("Waiting until a ping node has answered for %v: quorum will depend on it.", needed)
	return c.Await(ctx, "a ping node to answer", func() bool {
		if !slices.ContainsFunc(c.Status.Peers, func(p ccm.PeerStatus) bool { return p.Status == "ping" }) {
			since = time.Now()
		}
		return time.Since(since) > needed
	})
}
