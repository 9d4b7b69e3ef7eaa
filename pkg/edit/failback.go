package edit

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/plan"
)

// A failback is stored as failbackMeta, and the rest follows from that, the preferences and the
// checks. Stickiness outweighs the preference. With a delay, a clone of Track, marked by
// timerMeta, tells when a node has been steady for that long, and a rule then gives the most
// preferred node as much as the stickiness is worth, so that the preference decides again.
// A resource that follows a check never fails back, so that it stays while two nodes pass.
const (
	failbackMeta = "failback.after"
	timerMeta    = "failback.of"
	never        = "never"
	stickiness   = "resource-stickiness"
	// neverStickiness is finite even in the sum of a large group, so that a move outweighs it.
	neverStickiness = 10000
)

// setFailback stores the policy with the group of a resource, whose members move together.
func (c *Change) setFailback(id string, d Definition) error {
	top := c.ancestors(id)[0]
	if d.Failback != nil {
		delay, err := cib.ParseInterval(*d.Failback)
		switch {
		case *d.Failback == "":
		case *d.Failback != never && (err != nil || delay < time.Second):
			return fmt.Errorf("%w: --failback is never or a time of at least 1s, such as 30s or 5min, not %q", ErrInvalid, *d.Failback)
		case top.Name != "primitive" && top.Name != "group":
			return fmt.Errorf("%w: %s is a %s, which does not move; --failback is for primitives and groups", ErrInvalid, top.ID(), top.Name)
		}
		c.setMeta(top.ID(), Pair{failbackMeta, *d.Failback})
	}
	policy, follows := Value(c.ancestors(id)[0], "meta_attributes", failbackMeta), followsCheck(c.Want, top)
	sticks := slices.ContainsFunc(d.Meta, func(p Pair) bool { return p.Name == stickiness && p.Value != "" })
	switch {
	case follows && (sticks || policy != "" && policy != never):
		return fmt.Errorf("%w: %s follows a check, which alone moves it; it can have neither a failback nor a %s", ErrInvalid, top.ID(), stickiness)
	case policy != "" && sticks:
		return fmt.Errorf("%w: --failback sets the %s of %s; to set it yourself, give --failback ''", ErrInvalid, stickiness, top.ID())
	}
	return nil
}

// followsCheck reports whether a resource or one of its members follows a check.
func followsCheck(root, e *cib.Element) bool {
	return slices.ContainsFunc(plan.Follows(root), func(f plan.Follow) bool {
		return slices.ContainsFunc(resourcesIn(e), func(x *cib.Element) bool { return x.ID() == f.Resource })
	})
}

// failback is all that the generated elements depend on.
type failback struct {
	policy string
	// nodes are those with the highest preference, score; checks are attributes; primitives may be
	// addresses, which need carrier. All are lists of words.
	nodes, checks, primitives string
	score, members            int
}

func failbacks(root *cib.Element) map[string]failback {
	out, following, index := map[string]failback{}, map[string]bool{}, NewIndex(root)
	for _, f := range plan.Follows(root) {
		following[index.outermost(f.Resource).ID()] = true
	}
	for _, e := range Resources(root) {
		f := failback{policy: Value(e, "meta_attributes", failbackMeta), members: max(1, len(e.All("primitive")))}
		if following[e.ID()] {
			f.policy = never
		}
		if f.policy == "" {
			continue
		}
		scores, parts := map[string]int{}, resourcesIn(e)
		var nodes, checks, primitives []string
		for _, p := range parts {
			if p.Name == "primitive" {
				primitives = append(primitives, p.ID())
			}
		}
		for _, x := range index.placing(index.withFollowers(parts)) {
			if x.Name != "rsc_location" || strings.HasPrefix(x.ID(), "cli-") {
				continue
			}
			if score, err := cib.ParseScore(x.Get("score")); err == nil && x.Get("node") != "" {
				scores[x.Get("node")] += score
			} else if name := plan.Needed(x); len(index.tracks[name]) > 0 {
				checks = append(checks, name)
			}
		}
		for _, node := range slices.Sorted(maps.Keys(scores)) {
			if score := scores[node]; score > f.score {
				f.score, nodes = score, []string{node}
			} else if score == f.score && score > 0 {
				nodes = append(nodes, node)
			}
		}
		f.nodes, f.checks, f.primitives = strings.Join(nodes, " "), strings.Join(checks, " "), strings.Join(primitives, " ")
		out[e.ID()] = f
	}
	return out
}

// keepFailback generates anew what the change has outdated.
func (c *Change) keepFailback() error {
	before, after := failbacks(c.Live), failbacks(c.Want)
	for _, id := range slices.Sorted(maps.Keys(before)) {
		if after[id] == before[id] {
			continue
		}
		c.dropTimer(id)
		// A stickiness that the same change sets is the user's.
		old, _ := Find(c.Live, id)
		if e, err := Find(c.Want, id); err == nil && after[id].policy == "" && Value(e, "meta_attributes", stickiness) == Value(old, "meta_attributes", stickiness) {
			c.setMeta(id, Pair{Name: stickiness})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(after)) {
		if after[id] != before[id] {
			if err := c.generateFailback(id, after[id]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Change) dropTimer(id string) {
	for _, t := range trackers(c.Want) {
		if Value(t, "meta_attributes", timerMeta) != id {
			continue
		}
		for _, x := range constraints(c.Want) {
			if x.Get("rsc") == id && x.First("rule").First("expression").Get("attribute") == attributeOf(t) {
				c.replace(x, nil)
			}
		}
		c.delete(t)
	}
}

func (c *Change) generateFailback(id string, f failback) error {
	hold := f.score + 1
	if f.policy == never {
		hold = max(hold, neverStickiness)
	}
	if f.score+2*hold*f.members >= int(pengine.Infinity) {
		return fmt.Errorf("%w: no failback can outweigh the preference of %s for %s; use a score such as 100, or --failback ''", ErrInvalid, id, f.nodes)
	}
	e, _ := Find(c.Want, id) // failbacks has found it
	for _, member := range e.All("primitive") {
		if Value(member, "meta_attributes", stickiness) != "" {
			c.Objections = append(c.Objections, fmt.Sprintf("%s has a %s of its own, which can defeat the failback of %s", member.ID(), stickiness, id))
		}
	}
	c.setMeta(id, Pair{stickiness, strconv.Itoa(hold)})
	if f.policy == never {
		return nil
	}
	delay, err := cib.ParseInterval(f.policy)
	if err != nil {
		return fmt.Errorf("%w: %s of %s is never or a time, not %q", ErrInvalid, failbackMeta, id, f.policy)
	}
	if f.nodes == "" {
		c.Notes = append(c.Notes, id+" has no preferred node to move back to; name one with --prefer.")
		return nil
	}
	timer := c.freeID(id + "-failback")
	params := []Pair{{"check", "steady"}, {"steady_for", milliseconds(delay)}, {"steady_of", f.checks}, {"steady_carrier", f.primitives}}
	if err := c.addTracker(timer, time.Second, 0, params, Pair{timerMeta, id}); err != nil {
		return err
	}
	for node := range strings.FieldsSeq(f.nodes) {
		name := c.freeID(id + "-returns-to-" + node)
		rule := cib.New("rule", "id", name+"-rule", "score", strconv.Itoa(hold*f.members)).
			WithChild(cib.New("expression", "id", name+"-steady", "attribute", timer, "operation", "eq", "value", "ok")).
			WithChild(cib.New("expression", "id", name+"-node", "attribute", "#uname", "operation", "eq", "value", node))
		if err := c.appendTo("constraints", cib.New("rsc_location", "id", name, "rsc", id).WithChild(rule)); err != nil {
			return err
		}
	}
	return nil
}
