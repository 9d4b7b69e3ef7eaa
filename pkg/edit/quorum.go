package edit

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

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

// absentServers warns that a change of what is served without quorum does not reach the nodes that are away.
func (c *Change) absentServers(res *pengine.Result) {
	var away, changed []string
	for _, n := range res.Nodes() {
		if !n.Online() {
			away = append(away, n.Name())
		}
	}
	if len(away) == 0 || !exclusion.AsksToServe(c.Live) {
		return
	}
	rules, err := exclusion.Read(c.Live, "", exclusion.Requirements(c.Live), time.Now())
	if err != nil { // the plan has just been made from the same document
		return
	}
	for _, id := range slices.Sorted(maps.Keys(rules.Served)) {
		before, _ := Find(c.Live, id)
		if after, err := Find(c.Want, id); err != nil || !bytes.Equal(cib.PrintCompact(before), cib.PrintCompact(after)) {
			changed = append(changed, id)
		}
	}
	if len(changed) > 0 {
		c.Notes = append(c.Notes, fmt.Sprintf("Warning: until it has quorum, %s may still run %s by the old configuration (without-quorum=serve).", strings.Join(away, " or "), strings.Join(changed, ", ")))
	}
}
