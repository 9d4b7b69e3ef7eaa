package crmresource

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
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// idleLimit is how long a restart without --timeout waits for a cluster that has nothing
// to do: a promotion may come only with the next monitor, but what has failed stays.
const idleLimit = 2 * time.Minute

// restart stops the resource and what depends on it, and starts them again. What holds
// it is taken back also when the stop fails or the command is interrupted.
func (c *call) restart(ctx context.Context) error {
	limit, err := c.patience(settleTimeout)
	if err != nil {
		return err
	}
	if err := c.awaitFencing(ctx, time.Now().Add(limit)); err != nil {
		return err
	}
	switch {
	case !c.runs(c.status):
		where := "anywhere"
		if c.node != "" {
			where = "on " + c.node
		}
		c.t.Say("%s is not running %s and so cannot be restarted", c.id, where)
		c.notePartialView()
		return compat.Plain(exitcode.NoSuchObject)
	case !c.live:
		return compat.Failed(exitcode.Disconnect, "A resource can be restarted in a running cluster only, not in a file")
	}
	affected, err := c.rehearse(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer cancel()
	until := time.Now().Add(limit)
	undo, err := c.hold(context.WithoutCancel(ctx))
	if err == nil {
		err = c.awaitStop(ctx, until, affected)
	}
	if failed := c.persist(context.WithoutCancel(ctx), undo); failed != nil {
		return errors.Join(err, fmt.Errorf("%s may still be kept from running, see quorate why %[1]s: %w", c.id, failed))
	}
	if err != nil {
		return err
	}
	return c.awaitStart(ctx, until, affected)
}

// awaitFencing waits while a node is to be fenced, because the resource could be stopped then but not started.
func (c *call) awaitFencing(ctx context.Context, until time.Time) error {
	if !c.live || c.partial || c.force || !c.runs(c.status) {
		return nil
	}
	target := ""
	over, err := c.await(ctx, until, func() (bool, error) {
		plan, err := schedule(c.root, pengine.Options{LocalOnly: true})
		if err != nil {
			return false, err
		}
		i := slices.IndexFunc(plan.Graph.Actions, func(a *pengine.GraphAction) bool { return a.Kind == pengine.CRMEvent && a.Operation == "stonith" })
		if i >= 0 && target != plan.Graph.Actions[i].Node {
			target = plan.Graph.Actions[i].Node
			c.t.Infof("Waiting for the fencing of %s, before which %s may not start again; --force stops it now\n", target, c.id)
			c.t.Flush()
		}
		return i < 0, nil
	})
	if err == nil && !over {
		return compat.Failed(exitcode.Timeout, "%s is not restarted: %s has not been fenced; see quorate status", c.id, target)
	}
	return err
}

// part is a primitive or a clone that a restart touches, and how many of its primitives
// are active, on whichever nodes, as a rule and while the resource is held.
type part struct {
	id          string
	usual, held int
}

// rehearse stops the resource on paper, and returns what that touches or why it is of
// no use: nothing is stopped for a restart that cannot be.
func (c *call) rehearse(ctx context.Context) (affected []part, err error) {
	paper := *c
	paper.t, paper.onPaper = new(compat.Tool), true
	if _, err := paper.hold(ctx); err != nil {
		return nil, err
	}
	if c.partial { // nothing can be worked out but that the resource itself stops
		top := c.rsc
		if c.rsc.Outermost().Kind() != pengine.Group {
			top = c.rsc.Outermost()
		}
		p := part{id: top.ID(), usual: activeOf(c.status, top.ID())}
		if c.node != "" && top.Kind() == pengine.Clone {
			p.held = p.usual - 1
		}
		return []part{p}, nil
	}
	usual, err := outcome(c.root)
	if err != nil {
		return nil, err
	}
	held, err := outcome(paper.root)
	switch {
	case err != nil:
		return nil, err
	case !c.runs(usual):
		return nil, compat.Failed(exitcode.Error, "%s is not restarted: it is being stopped already; see quorate why %[1]s", c.id)
	case c.runs(held):
		return nil, compat.Failed(exitcode.Error, "%s is not restarted: the cluster would not stop it, because it or what depends on it is unmanaged or blocked; see quorate why %[1]s", c.id)
	}
	for _, top := range c.status.Top() {
		list := []pengine.Resource{top}
		if top.Kind() == pengine.Group {
			list = top.Children()
		}
		for _, r := range list {
			if p := (part{r.ID(), activeOf(usual, r.ID()), activeOf(held, r.ID())}); p.held < p.usual || r == c.rsc.Outermost() {
				affected = append(affected, p)
			}
		}
	}
	return affected, nil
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

// awaitStop waits for the end of what the hold stops. Whatever else the cluster does is
// not waited for: the service is down meanwhile.
func (c *call) awaitStop(ctx context.Context, until time.Time, affected []part) error {
	c.tellWait(affected, "stop")
	return c.awaitAll(ctx, until, "shutdown", func() ([]string, error) {
		left := idsOf(affected, func(p part) bool { return activeOf(c.status, p.id) > p.held })
		if len(left) == 0 && c.runs(c.status) {
			left = []string{c.id}
		}
		return left, nil
	})
}

// awaitStart waits until all that was stopped runs again, and nothing of it is under way.
func (c *call) awaitStart(ctx context.Context, until time.Time, affected []part) error {
	c.tellWait(affected, "start again")
	names := map[string]bool{}
	for _, p := range affected {
		if r := c.status.Find(p.id); r.OK() {
			primitives([]pengine.Resource{r}, func(x pengine.Resource) { names[executed(x)] = true })
		}
	}
	return c.awaitAll(ctx, until, "restart", func() ([]string, error) {
		if left := idsOf(affected, func(p part) bool { return activeOf(c.status, p.id) < p.usual }); len(left) > 0 {
			return left, nil
		}
		todo, err := c.pending(names)
		if len(todo) > 0 {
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
		if c.root.Get("have-quorum") == "0" { // such a status does not show what runs elsewhere
			left = []string{c.id}
		} else if left, err = remaining(); err != nil || len(left) == 0 {
			return true, err
		}
		todo, err := c.pending(nil)
		if len(todo) > 0 {
			busy = time.Now()
		}
		return c.limit == "" && time.Since(busy) > idleLimit, err
	})
	if err == nil && len(left) > 0 {
		return compat.Failed(exitcode.Timeout, "Could not complete %s of %s, %d resources remaining: %s", what, c.id, len(left), strings.Join(left, " "))
	}
	return err
}

// tellWait names the resources that stop wholly.
func (c *call) tellWait(affected []part, what string) {
	ids := idsOf(affected, func(p part) bool { return p.held == 0 })
	if len(ids) == 0 {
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
		return r.XMLID() == c.rsc.XMLID() && c.there(r) || slices.ContainsFunc(r.Children(), in)
	}
	return slices.ContainsFunc(status.Top(), in)
}

// activeOf counts the primitives of a resource that are active.
func activeOf(status *pengine.Result, id string) (n int) {
	if r := status.Find(id); r.OK() {
		primitives([]pengine.Resource{r}, func(p pengine.Resource) { n += min(len(p.Running()), 1) })
	}
	return n
}

func idsOf(parts []part, chosen func(part) bool) (ids []string) {
	for _, p := range parts {
		if chosen(p) {
			ids = append(ids, p.id)
		}
	}
	return ids
}
