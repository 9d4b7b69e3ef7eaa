package resource

import (
	"context"
	"errors"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// holdByBan keeps the clone off the node, and returns what takes that back. The
// constraint is one that --clear removes, but none that --ban may have made.
func (c *call) holdByBan(ctx context.Context) (undo func(context.Context) error, err error) {
	clone := c.rsc.Outermost().ID()
	ban := cib.New("rsc_location", "id", cib.AsID(banPrefix+clone+"-on-"+c.node+"-restart"), "rsc", clone, "node", c.node, "score", "-INFINITY")
	return func(ctx context.Context) error {
		return c.edit(ctx, cib.Op{Verb: cib.VerbDelete, Scope: "constraints", XML: ban})
	}, c.constrain(ctx, ban)
}

// holdByRole sets target-role wherever it counts for the resource, and returns what
// gives each of these places back what it had, also after an error.
func (c *call) holdByRole(ctx context.Context) (undo func(context.Context) error, err error) {
	c.sets, c.arg, c.value = metaSets, "target-role", "stopped"
	var had []pengine.Param // by the id of the holder; "" is no value
	undo = func(ctx context.Context) error {
		errs := []error{c.load(ctx)}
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
	for _, id := range ids {
		switch found := c.values(id); len(found) {
		case 0:
			had = append(had, pengine.Param{Name: id})
		case 1:
			had = append(had, pengine.Param{Name: id, Value: found[0].nv.Get("value")})
		}
		if err = c.setAt(ctx, id); err != nil {
			break
		}
	}
	return undo, err
}
