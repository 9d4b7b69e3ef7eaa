package health

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// Presence is what a resource does on one node.
type Presence struct{ Active, Promoted bool }

// Presences tells for each primitive, group and clone what it does on a node. Nothing that
// has failed or is still starting is active, and a group or clone only with all its members.
func Presences(root *cib.Element, node string, now time.Time) (map[string]Presence, error) {
	res, err := pengine.Schedule(root, now, pengine.Options{StatusOnly: true, ShowPending: true})
	if err != nil {
		return nil, err
	}
	out := map[string]Presence{}
	for _, instances := range Primitives(res) {
		var own Presence
		for _, r := range instances {
			if nodes := onlineNodes(r); slices.Contains(nodes, node) && !r.Failed() && instanceState(r, len(nodes)) != Pending {
				own = Presence{true, own.Promoted || r.Promoted() && actionOf(r) == ""}
			}
		}
		for r := instances[0]; r.OK(); r = r.Parent() {
			whole, known := out[r.XMLID()]
			out[r.XMLID()] = Presence{own.Active && (whole.Active || !known), own.Active && (whole.Active || !known) && (own.Promoted || whole.Promoted)}
		}
	}
	return out, nil
}
