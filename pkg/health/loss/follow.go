package loss

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pkg/config/plan"
)

// withoutFollows removes the rules of the checks that pass on one node only. The service behind such
// a check elects another node after a loss, so what remains to be judged is all the rest.
func withoutFollows(root *cib.Element) *cib.Element {
	follows := plan.Follows(root)
	if len(follows) == 0 {
		return root
	}
	return withSection(root, "constraints", func(all *cib.Element) *cib.Element {
		return pruned(all, func(e *cib.Element) bool {
			return slices.ContainsFunc(follows, func(f plan.Follow) bool { return f.Constraint == e.ID() })
		})
	})
}

// markFollowers finds the moves that wait for such an election, and whose destination is therefore
// unknown: those that do not happen if the resources which follow a check may run nowhere.
func (c *cluster) markFollowers(follows []plan.Follow, l Loss) error {
	if !slices.ContainsFunc(l.Effects, func(e Effect) bool { return e.Outcome == Moves }) {
		return nil
	}
	var bans []*cib.Element
	for _, f := range follows {
		for _, n := range c.nodes {
			bans = append(bans, cib.New("rsc_location", "id", "#"+f.Constraint+"-"+n.Name(), "rsc", f.Resource, "node", n.Name(), "score", "-INFINITY"))
		}
	}
	root, _, err := simulate.Inject(withBans(c.Root, bans), simulate.Events{NodeDown: []string{l.Node}, Now: c.Now})
	if err != nil {
		return err
	}
	res, err := schedule(root, c.Now, false)
	if err != nil {
		return err
	}
	after := placesOf(res)
	for i, e := range l.Effects {
		if e.Outcome == Moves && len(after[e.Resource].active) == 0 {
			l.Effects[i] = Effect{Resource: e.Resource, Outcome: Follows}
		}
	}
	return nil
}
