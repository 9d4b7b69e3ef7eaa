package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Plan is one change of a cluster's voters and files.
type Plan struct {
	// Title begins a refusal.
	Title string
	// Change has the voters as they are to be. Its Key is not used.
	adminapi.Change
	// Remove are the machines to take out, also those whose removal was interrupted.
	Remove []string
	// Stop ends the daemons of those that run, which is otherwise refused.
	Stop bool
	// NewKey replaces all keys. Finish goes on with the rotation that is under way.
	NewKey *link.Key
	Finish bool
	// Without are the voters that a rotation does not wait for.
	Without []string
}

func (p Plan) changesHACF() bool {
	return p.Voters != nil || p.Timers != nil || p.Links != nil || p.Lines != nil
}

func (p Plan) changesKey() bool { return p.NewKey != nil || p.Finish }

// adding returns the change without the deletion of links, which comes when all voters have the new ones.
func (p Plan) adding() adminapi.Change {
	c := p.Change
	if c.Links != nil {
		c.Links = &adminapi.Links{Add: c.Links.Add, Replaced: c.Links.Replaced}
	}
	return c
}

// ask puts a question to a voter. One that restarts loses it, so it is asked several times.
func (c *Cluster) ask(ctx context.Context, voter string, q adminapi.Sync, attempts int) (*adminapi.Report, error) {
	r, err := c.Call(ctx, voter, adminapi.Request{Action: adminapi.SyncFiles, Sync: &q})
	if exitcode.Of(err) == exitcode.Timeout && attempts > 1 {
		return c.ask(ctx, voter, q, attempts-1)
	} else if err != nil {
		return nil, err
	}
	return r.Report, nil
}

// Survey asks the running voters about their files. It needs root.
func (c *Cluster) Survey(ctx context.Context) error {
	return adminapi.Retry(ctx, func() error {
		if err := c.Look(ctx); err != nil {
			return err
		}
		return c.survey(ctx)
	}, passes)
}

// passes reports whether an error is that of a member which restarts or has just left.
func passes(err error) bool {
	return exitcode.Of(err) == exitcode.Timeout || exitcode.Of(err) == exitcode.NoHost
}

func (c *Cluster) survey(ctx context.Context) error {
	c.Reports, c.Hosts, c.outdated = map[string]*adminapi.Report{}, nil, nil
	local, err := c.Call(ctx, "", adminapi.Request{Action: adminapi.Describe})
	if err != nil {
		return err
	}
	voters := c.Voters()
	var arbiters []adminapi.Host
	for _, name := range slices.DeleteFunc(voters.Names(), func(name string) bool { return !c.Running(name) }) {
		if c.Status.View.Has(name) {
			r, err := c.Call(ctx, name, adminapi.Request{Action: adminapi.Describe})
			if err != nil {
				return fmt.Errorf("ha.cf cannot be read on %w", err)
			}
			if !r.Syncs || !local.Syncs {
				if c.Hosts = append(c.Hosts, *r.Host); !r.Syncs {
					c.outdated = append(c.outdated, name)
				}
				continue
			}
		} else if !local.Syncs || !c.hearsUs(name) {
			continue
		}
		asked := time.Now()
		switch r, err := c.ask(ctx, name, adminapi.Sync{Describe: true}, 3); {
		case err == nil && voters[name].Arbiter:
			c.Reports[name], arbiters = r, append(arbiters, *r.Host)
		case err == nil:
			c.Reports[name], c.Hosts = r, append(c.Hosts, *r.Host)
		case exitcode.Of(err) != exitcode.Timeout || c.Status.View.Has(name):
			return fmt.Errorf("ha.cf cannot be read on %w", err)
		case voters[name].Arbiter: // any other is as good as down
			if err := cmp.Or(c.Look(ctx), c.ignoresQuestions(name, time.Since(asked))); err != nil {
				return err
			}
			c.outdated = append(c.outdated, name)
		}
	}
	c.Hosts = append(c.Hosts, arbiters...)
	return nil
}

// ignoresQuestions tells an arbiter of 0.3.0, whose heartbeats go on while it does not answer, from one that
// has just failed. For that it returns a timeout, so that the survey is repeated until it answers or is dead.
func (c *Cluster) ignoresQuestions(name string, waited time.Duration) error {
	if slices.ContainsFunc(c.Status.Peers, func(p ccm.PeerStatus) bool { return p.Name == name && p.Silence() >= 0 && p.Silence() < waited/3 }) {
		return nil
	}
	return exitcode.Errorf(exitcode.Timeout, "%s does not answer, and has not been declared dead yet; repeat the command", name)
}

// Edition is the newest that the survey has found.
func (c *Cluster) Edition() (e adminapi.Edition) {
	for _, r := range c.Reports {
		e, _ = e.Merge(r.Edition)
	}
	return e
}

// Check refuses a plan that a running voter could not take, or that would cost the quorum. It needs a survey.
func (c *Cluster) Check(ctx context.Context, p Plan) error {
	if err := c.NeedQuorum(ctx); err != nil {
		return err
	}
	if len(c.outdated) > 0 {
		return exitcode.Errorf(exitcode.Unavailable, "ha.cf and the key cannot change while version 0.3.0 runs on %s; upgrade first. Nothing was changed.", strings.Join(c.outdated, ", "))
	}
	if err := c.checkVoters(ctx, p); err != nil {
		return err
	}
	if err := c.checkKey(p); err != nil {
		return err
	}
	var changes []adminapi.Change
	if p.changesHACF() {
		changes = append(changes, p.adding())
	}
	if p.changesKey() {
		changes = append(changes, adminapi.Change{Key: new(adminapi.Rotation)})
	}
	for _, h := range c.Hosts {
		for _, change := range changes {
			if slices.Contains(p.Remove, h.Name) {
				continue
			}
			if _, err := c.ask(ctx, h.Name, adminapi.Sync{Check: &change}, 3); err != nil {
				return fmt.Errorf("%s: refused by %w\nNothing was changed.", p.Title, err)
			}
		}
	}
	return nil
}

// Carry makes a change that has been checked. Machines leave before the key changes, and new ones come after that.
func (c *Cluster) Carry(ctx context.Context, p Plan) error {
	err := c.remove(ctx, p)
	if err == nil && p.changesKey() {
		err = c.rotate(ctx, p)
	}
	if err == nil && p.changesHACF() {
		err = c.addAndRoll(ctx, p)
	}
	if err == nil && p.Links != nil && len(p.Links.Drop) > 0 {
		err = c.dropLinks(ctx, p.Links)
	}
	if err != nil {
		return fmt.Errorf("%w\nThe change may have taken effect in part; repeat the command to finish it", cmp.Or(context.Cause(ctx), err))
	}
	return nil
}

// dropLinks deletes links, if every voter finds that it hears the others without them.
func (c *Cluster) dropLinks(ctx context.Context, links *adminapi.Links) error {
	change := adminapi.Change{Links: links}
	for _, name := range c.Voters().Names() {
		if _, err := c.ask(ctx, name, adminapi.Sync{Check: &change}, 3); err != nil {
			return fmt.Errorf("the new links are added, but the old ones cannot be deleted on %w", err)
		}
	}
	return c.roll(ctx, change)
}
