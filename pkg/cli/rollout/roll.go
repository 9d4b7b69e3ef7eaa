package rollout

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/edit/outcome"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// maxFailures is how often a voter may fail before the command gives up. A restart is refused while operations run.
const maxFailures = 3

// hearsUs reports whether a voter is heard and can be asked.
func (c *Cluster) hearsUs(name string) bool {
	return slices.ContainsFunc(c.Status.Peers, func(p ccm.PeerStatus) bool { return p.Name == name && p.Status == "active" && !p.Deaf })
}

// publish gives this node the next edition, and waits until every voter that answers has done its part. reached may end the wait before that.
func (c *Cluster) publish(ctx context.Context, change adminapi.Change, reached func(*adminapi.Report) bool) error {
	if err := c.Await(ctx, "quorum", func() bool { return true }); err != nil {
		return err
	}
	if err := c.Survey(ctx); err != nil {
		return err
	}
	voters := slices.Sorted(maps.Keys(c.Reports))
	first := voters[max(0, slices.IndexFunc(voters, c.Status.View.Has))]
	edition := c.Edition().With(change, first, time.Now())
	if _, err := c.ask(ctx, c.Status.Node, adminapi.Sync{Edition: edition}, 1); err != nil {
		return err
	}
	for _, name := range voters {
		started := c.Reports[name].Recipient
		if err := c.awaitVoter(ctx, name, edition, reached); err != nil {
			return err
		}
		if !slices.Equal(started, c.Reports[name].Recipient) {
			c.Say("%s: ha.cf updated and loaded", name)
		}
	}
	return nil
}

func (c *Cluster) awaitVoter(ctx context.Context, name string, edition adminapi.Edition, reached func(*adminapi.Report) bool) error {
	return adminapi.Retry(ctx, func() error {
		if err := c.Look(ctx); err != nil {
			return err
		}
		// A voter that has gone down catches up later, but the others wait for the first.
		if v := c.Status.View; v.Quorum && slices.ContainsFunc(c.Status.Peers, func(p ccm.PeerStatus) bool { return p.Name == name && p.Status == "dead" }) {
			return exitcode.Errorf(exitcode.NoHost, "%s has gone down during the change; see its log", name)
		}
		r, err := c.ask(ctx, name, adminapi.Sync{}, 1)
		switch {
		case err != nil:
			return exitcode.Errorf(exitcode.Timeout, "%v", err)
		case r.Edition.Covers(edition) && reached(r):
			c.Reports[name] = r
			return nil
		case r.Edition.Covers(edition) && r.Failures >= maxFailures:
			return exitcode.Errorf(exitcode.Config, "%s cannot take the change, and keeps trying: %s", name, r.Failure)
		}
		return exitcode.Errorf(exitcode.Timeout, "timed out waiting for %s, which restarts when the cluster has settled; see quorate status", name)
	}, func(err error) bool {
		return exitcode.Of(err) != exitcode.Config && exitcode.Of(err) != exitcode.NoHost
	})
}

// roll changes ha.cf on the running voters, and returns when the cluster has settled again.
func (c *Cluster) roll(ctx context.Context, change adminapi.Change) error {
	before := c.Status.View
	if err := c.publish(ctx, change, func(r *adminapi.Report) bool { return !r.Restarts() }); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(c.Reports)) {
		if !before.Has(name) {
			continue
		}
		if err := c.awaitVoter(ctx, name, nil, func(r *adminapi.Report) bool { return r.Ready }); err != nil {
			return err
		}
	}
	outcome.AwaitProbes(ctx, c.Env.RunDir)
	return c.Await(ctx, "quorum", func() bool { return true })
}
