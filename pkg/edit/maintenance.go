package edit

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
)

// clusterMaintenance begins or ends the maintenance of all resources.
func (c *Change) clusterMaintenance(on bool) error {
	title, value := "End the maintenance of the cluster", ""
	if on {
		title, value = "Put the cluster in maintenance", "true"
	}
	err := c.option("maintenance-mode", value)
	c.Title, c.global = title, true
	return err
}

// LeftAlone reports whether an element itself takes the resource out of the cluster's hands.
func LeftAlone(e *cib.Element) bool {
	maintenance, _ := cib.ParseBool(Value(e, "meta_attributes", "maintenance"))
	return maintenance || isFalse(Value(e, "meta_attributes", "is-managed"))
}

// maintenance begins or ends the maintenance of a resource. Settings of its members would override that, and go.
func (c *Change) maintenance(e *cib.Element, on bool) error {
	title, own, members := "Put "+e.ID()+" in maintenance", []Pair{{"maintenance", "true"}}, []Pair{{Name: "maintenance"}}
	if !on {
		members = append(members, Pair{Name: "is-managed"})
		title, own = "End the maintenance of "+e.ID(), members
		parents := c.ancestors(e.ID())
		if i := slices.IndexFunc(parents, LeftAlone); i >= 0 && parents[i] != e {
			return fmt.Errorf("%w: %s is part of %s, which is in maintenance; end that", ErrInvalid, e.ID(), parents[i].ID())
		}
	}
	c.Title = title
	c.replace(e, rewrite(e, func(x *cib.Element) *cib.Element {
		switch {
		case !isResource(x):
			return x
		case x.ID() == e.ID():
			return c.withPairs(x, "meta_attributes", own...)
		case LeftAlone(x) != on:
			return c.withPairs(x, "meta_attributes", members...)
		}
		return x
	}))
	return nil
}
