package resource

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/tool"
)

// idleLimit is how long a restart without --timeout waits for a cluster that has nothing
// to do: a promotion may come only with the next monitor, but what has failed stays.
const idleLimit = 2 * time.Minute

// restart stops the resource and what depends on it, and starts them again. An instance
// of a clone on one node is stopped by a constraint, all else by its target-role. That
// is taken back also when the stop fails or the command is interrupted.
func (c *call) restart(ctx context.Context) error {
	limit, err := c.patience(settleTimeout)
	if err != nil {
		return err
	}
	switch {
	case !c.runs(c.status):
		where := "anywhere"
		if c.node != "" {
			where = "on " + c.node
		}
		c.t.Say("%s is not running %s and so cannot be restarted", c.id, where)
		return tool.Plain(cli.ExitNoSuchObject)
	case !c.live:
		return tool.Failed(cli.ExitDisconnect, "A resource can be restarted in a running cluster only, not in a file")
	}
	ctx, cancel := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer cancel()
	until, before := time.Now().Add(limit), c.root
	hold := c.holdByRole
	if c.node != "" && c.rsc.Outermost().Kind() == pengine.Clone {
		hold = c.holdByBan
	}
	var stopped []string
	undo, err := hold(context.WithoutCancel(ctx))
	if err == nil {
		stopped, err = c.awaitStop(ctx, until, before)
	}
	if failed := undo(context.WithoutCancel(ctx)); failed != nil {
		return errors.Join(err, fmt.Errorf("%s may still be kept from running, see quorate why %[1]s: %w", c.id, failed))
	}
	if err != nil {
		return err
	}
	return c.awaitStart(ctx, until, stopped)
}

// outcome returns the status that the next transition makes of a document.
func outcome(root *cib.Element) (*pengine.Result, error) {
	plan, err := schedule(root, pengine.Options{LocalOnly: true})
	if err != nil {
		return nil, err
	}
	root, _, _ = simulate.Run(root, plan.Graph, simulate.Options{Now: plan.Now})
	return schedule(root, pengine.Options{StatusOnly: true})
}

// awaitStop waits for the end of what the present configuration stops and that of
// before did not, and returns it. Whatever else the cluster does is not waited for: the
// service is down meanwhile.
func (c *call) awaitStop(ctx context.Context, until time.Time, before *cib.Element) ([]string, error) {
	anyway, err := outcome(before)
	if err != nil {
		return nil, err
	}
	if err := c.load(ctx); err != nil {
		return nil, err
	}
	// The cluster has begun already; the plan is made for the status in which it had not.
	then, err := outcome(c.root.WithReplaced(c.root.First("status"), before.First("status")))
	if err != nil {
		return nil, err
	}
	if c.runs(then) {
		return nil, tool.Failed(cli.ExitError, "%s is not restarted: the cluster would not stop it, because it or what depends on it is unmanaged or blocked; see quorate why %[1]s", c.id)
	}
	stopped := without(activeIn(anyway), activeIn(then))
	c.tellWait(stopped, "stop")
	return stopped, c.awaitAll(ctx, until, "shutdown", func() ([]string, error) {
		left := without(stopped, without(stopped, activeIn(c.status)))
		if len(left) == 0 && c.runs(c.status) {
			left = []string{c.id}
		}
		return left, nil
	})
}

// awaitStart waits until what was stopped runs again, the resource on as many nodes as
// before, and nothing of it is under way.
func (c *call) awaitStart(ctx context.Context, until time.Time, stopped []string) error {
	c.tellWait(stopped, "start again")
	top, names := c.rsc.Outermost(), map[string]bool{}
	for _, id := range append(stopped, top.ID()) {
		if r := c.status.Find(id); r.OK() {
			primitives([]pengine.Resource{r}, func(p pengine.Resource) { names[executed(p)] = true })
		}
	}
	return c.awaitAll(ctx, until, "restart", func() ([]string, error) {
		if left := without(stopped, activeIn(c.status)); len(left) > 0 {
			return left, nil
		}
		todo, err := c.pending(names)
		if now := c.status.Find(top.ID()); len(todo) > 0 || !now.OK() || len(now.Running()) < len(top.Running()) {
			return []string{c.id}, nil
		}
		return nil, err
	})
}

// awaitAll waits until no resource is left.
func (c *call) awaitAll(ctx context.Context, until time.Time, what string, remaining func() ([]string, error)) error {
	var left []string
	busy := time.Now()
	_, err := c.await(ctx, until, func() (over bool, err error) {
		if left, err = remaining(); err != nil || len(left) == 0 {
			return true, err
		}
		todo, err := c.pending(nil)
		if len(todo) > 0 {
			busy = time.Now()
		}
		return c.limit == "" && time.Since(busy) > idleLimit, err
	})
	if err == nil && len(left) > 0 {
		return tool.Failed(cli.ExitTimeout, "Could not complete %s of %s, %d resources remaining: %s", what, c.id, len(left), strings.Join(left, " "))
	}
	return err
}

// tellWait names the resources that are waited for.
func (c *call) tellWait(ids []string, what string) {
	if len(ids) == 0 { // one instance of a clone
		return
	}
	c.t.Infof("Waiting for %d resources to %s:\n", len(ids), what)
	for _, id := range ids {
		c.t.Infof(" * %s\n", id)
	}
	c.t.Flush()
}

// there tells whether a resource is active, with -N on that node.
func (c *call) there(r pengine.Resource) bool {
	return slices.ContainsFunc(r.Running(), func(n pengine.Node) bool { return c.node == "" || n.Name() == c.node })
}

// runs tells whether the resource is there in a status, as any of its instances.
func (c *call) runs(status *pengine.Result) bool {
	var in func(pengine.Resource) bool
	in = func(r pengine.Resource) bool {
		return r.XMLID() == c.target() && c.there(r) || slices.ContainsFunc(r.Children(), in)
	}
	return slices.ContainsFunc(status.Top(), in)
}

// activeIn returns the ids of the primitives, members of groups and clones that are
// active anywhere in a status: what is stopped may come back on another node.
func activeIn(status *pengine.Result) (ids []string) {
	for _, top := range status.Top() {
		list := []pengine.Resource{top}
		if top.Kind() == pengine.Group {
			list = top.Children()
		}
		for _, r := range list {
			if len(r.Running()) > 0 && !r.Orphan() {
				ids = append(ids, r.ID())
			}
		}
	}
	return ids
}

// without returns those of a that b has not.
func without(a, b []string) []string {
	b = slices.Sorted(slices.Values(b))
	return slices.DeleteFunc(slices.Clone(a), func(id string) bool { _, has := slices.BinarySearch(b, id); return has })
}
