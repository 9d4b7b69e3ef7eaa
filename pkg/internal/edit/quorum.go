package edit

import "fmt"

// withoutQuorum stores what a node without quorum does with a resource. Stopping is the
// default, and is not written down.
func (c *Change) withoutQuorum(id string, policy *string) error {
	switch {
	case policy == nil:
	case *policy == "serve":
		c.setMeta(id, Pair{"without-quorum", "serve"})
	case *policy == "stop", *policy == "":
		c.setMeta(id, Pair{Name: "without-quorum"})
	default:
		return fmt.Errorf("%w: --without-quorum is serve or stop, not %q", ErrInvalid, *policy)
	}
	return nil
}

// setMeta sets or removes meta attributes of a resource of Want.
func (c *Change) setMeta(id string, pairs ...Pair) {
	e, _ := Find(c.Want, id) // the caller has found it
	c.replace(e, c.withPairs(e, "meta_attributes", pairs...))
}
