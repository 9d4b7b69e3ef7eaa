package crmresource

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// hold keeps the resource from running, and returns what takes that back, also after an
// error.
func (c *call) hold(ctx context.Context) (undo func(context.Context) error, err error) {
	if c.node != "" && c.rsc.Outermost().Kind() == pengine.Clone {
		return c.holdByBan(ctx)
	}
	return c.holdByRole(ctx)
}

// undoPatience is how long the end of a hold waits for the daemon and its quorum.
const undoPatience = time.Minute

// persist repeats the end of a hold while the cluster cannot be reached, because the resource stays down without it.
func (c *call) persist(ctx context.Context, undo func(context.Context) error) error {
	for end, told := time.Now().Add(undoPatience), false; ; time.Sleep(lastPoll) {
		err := undo(ctx)
		if !slices.Contains([]int{exitcode.Quorum, exitcode.Disconnect, exitcode.Timeout}, exitcode.Of(err)) || time.Now().After(end) {
			return err
		}
		if !told {
			c.t.Infof("Waiting for the cluster, to let %s start again\n", c.id)
			c.t.Flush()
			told = true
		}
	}
}

// holdByBan keeps the clone off the node, by a constraint that --clear removes, but
// none that --ban may have made.
func (c *call) holdByBan(ctx context.Context) (undo func(context.Context) error, err error) {
	clone := c.rsc.Outermost().ID()
	ban := cib.New("rsc_location", "id", cib.AsID(plan.BanPrefix+clone+"-on-"+c.node+"-restart"), "rsc", clone, "node", c.node, "score", "-INFINITY")
	return func(ctx context.Context) error {
		return c.edit(ctx, cib.Op{Verb: cib.VerbDelete, Scope: "constraints", XML: ban})
	}, c.constrain(ctx, ban)
}

// holdByRole sets target-role wherever it counts for the resource; each of these places
// gets back what it had.
func (c *call) holdByRole(ctx context.Context) (undo func(context.Context) error, err error) {
	c.sets, c.arg, c.value = metaSets, "target-role", "stopped"
	var had []pengine.Param // by the id of the holder; "" is no value
	undo = func(ctx context.Context) error {
		errs := []error{c.load(ctx)}
		if c.root.Get("have-quorum") == "0" && len(had) > 0 { // such a node may show an attempt that the others never got
			return compat.Plain(exitcode.Quorum)
		}
		for _, h := range had {
			if c.value = h.Value; h.Value == "" {
				errs = append(errs, c.deleteAt(ctx, h.Name))
			} else {
				errs = append(errs, c.setAt(ctx, h.Name))
			}
		}
		return errors.Join(errs...)
	}
	ids, err := c.holders(c.rsc)
	if err != nil {
		return undo, err
	}
	c.rsc.Config().Walk(func(e *cib.Element) bool { // down to the members of a cloned group
		if (e.Name == "primitive" || e.Name == "group") && !slices.Contains(ids, e.ID()) && len(c.values(e.ID())) > 0 {
			ids = append(ids, e.ID())
		}
		return true
	})
	for _, id := range ids {
		was := ""
		if found := c.values(id); len(found) > 0 {
			was = found[0].nv.Get("value")
		}
		if strings.EqualFold(was, c.value) {
			continue // it may be the hold of another restart, which must not come back
		}
		had = append(had, pengine.Param{Name: id, Value: was})
		if err = c.setAt(ctx, id); err != nil {
			break
		}
	}
	return undo, err
}
