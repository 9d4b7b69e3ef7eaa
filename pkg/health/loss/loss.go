// Package loss works out what the loss of each node would do, by running the scheduler on
// a document in which that node is down. It is pure and takes no part in decisions.
//
// It assumes that the other nodes keep quorum and that the lost one is known to be off;
// package health judges those two conditions.
package loss

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/finding"
)

// Input is what an analysis is based on.
type Input struct {
	Root *cib.Element `json:"-"`
	Now  time.Time    `json:"now"`
	// Obstacles are what each node has found in its own checks, by node.
	Obstacles map[string][]finding.Obstacle `json:"obstacles,omitempty"`
}

// Analysis is what the loss of each online node would do.
type Analysis struct {
	Losses []Loss `json:"losses,omitempty"`
	// Unfit are the nodes that an attribute keeps from taking over a resource.
	Unfit []Reason `json:"unfit,omitempty"`
	// Until is when time alone may change the result; zero if it cannot.
	Until time.Time `json:"until,omitzero"`
}

// Loss is what the loss of one node would do.
type Loss struct {
	Node    string   `json:"node"`
	Effects []Effect `json:"effects"`
	// Usual is how long the actions take if each is as fast as the last time, and Limit how
	// long if each uses up its timeout. Neither includes noticing the loss, or fencing.
	Usual time.Duration `json:"usual_ns"`
	Limit time.Duration `json:"limit_ns"`
}

// Outcome is what becomes of a resource.
type Outcome string

// The outcomes.
const (
	Moves     Outcome = "moves"     // it is started on other nodes
	Promotes  Outcome = "promotes"  // another instance is promoted
	Follows   Outcome = "follows"   // it goes to the node on which the check that it follows passes next
	Continues Outcome = "continues" // its other instances go on
	Restarts  Outcome = "restarts"  // it is stopped and started where it is
	Tied      Outcome = "tied"      // it stops or stays unpromoted, as the configuration demands
	Nowhere   Outcome = "nowhere"   // it stops, although the configuration allows another node
	Demoted   Outcome = "demoted"   // no instance is promoted, although the configuration allows one
	Unfit     Outcome = "unfit"     // it goes to a node where it would not work
	Undecided Outcome = "undecided" // an agent that has only just started has yet to say
)

// Effect is what a loss does to one configured primitive.
type Effect struct {
	Resource string  `json:"resource"`
	Outcome  Outcome `json:"outcome"`
	// To are the nodes on which it is then started, promoted or left running.
	To []string `json:"to,omitempty"`
	// Reasons has one entry for each other node if none is fit, and otherwise for each unfit one of To.
	Reasons []Reason `json:"reasons,omitempty"`
}

// Fails reports whether a failover that the configuration asks for would not work.
func (e Effect) Fails() bool {
	return e.Outcome == Nowhere || e.Outcome == Demoted || e.Outcome == Unfit
}

// Analyze works out the loss of each online node.
func Analyze(in Input) (*Analysis, error) {
	follows := plan.Follows(in.Root)
	c, err := load(in)
	if err != nil {
		return nil, err
	}
	out := &Analysis{Unfit: c.unfit(), Until: c.until}
	for _, n := range c.nodes {
		if !n.Online() || n.Unclean() {
			continue
		}
		l, err := c.lose(n)
		if err == nil {
			err = c.redirect(l)
		}
		if err == nil && len(follows) > 0 {
			err = c.markFollowers(follows, l)
		}
		if err != nil {
			return nil, err
		}
		out.Losses = append(out.Losses, l)
	}
	return out, nil
}

// load returns the cluster that an analysis starts from.
func load(in Input) (*cluster, error) {
	in.Root = withoutFollows(in.Root)
	res, err := schedule(in.Root, in.Now, false)
	if err != nil {
		return nil, err
	}
	return newCluster(in, res), nil
}

func schedule(root *cib.Element, now time.Time, explain bool) (*pengine.Result, error) {
	return pengine.Schedule(root, now, pengine.Options{LocalOnly: true, Explain: explain})
}

// lose compares the cluster's present plan with the plan without a node. Plans are compared,
// not present states, so that a transition under way does not change the answer.
func (c *cluster) lose(n pengine.Node) (Loss, error) {
	l := Loss{Node: n.Name(), Effects: []Effect{}}
	if !slices.ContainsFunc(c.judged, func(id string) bool { return slices.Contains(c.plan[id].active, l.Node) }) {
		return l, nil
	}
	root, _, err := simulate.Inject(c.hindered, simulate.Events{NodeDown: []string{l.Node}, Now: c.Now})
	if err != nil {
		return l, err
	}
	res, err := schedule(root, c.Now, false)
	if err != nil {
		return l, err
	}
	l.Usual, l.Limit = c.duration(res.Graph)
	after := placesOf(res)
	for _, id := range c.judged {
		if e := effect(id, l.Node, c.plan[id], after[id]); e.Outcome != "" {
			l.Effects = append(l.Effects, e)
		}
	}
	if err := c.excuseTied(n, l.Effects); err != nil || !slices.ContainsFunc(l.Effects, Effect.Fails) {
		return l, err
	}
	if res, err = schedule(root, c.Now, true); err == nil {
		c.explain(res, l)
	}
	return l, err
}

// redirect replaces the best destinations by those that the cluster would choose, which avoids only some of the unfit nodes.
func (c *cluster) redirect(l Loss) error {
	if c.actual == nil || len(l.Effects) == 0 {
		return nil
	}
	root, _, err := simulate.Inject(c.actual, simulate.Events{NodeDown: []string{l.Node}, Now: c.Now})
	if err != nil {
		return err
	}
	res, err := schedule(root, c.Now, false)
	if err != nil {
		return err
	}
	after := placesOf(res)
	for i, best := range l.Effects {
		e := effect(best.Resource, l.Node, c.plan[best.Resource], after[best.Resource])
		if e.Outcome != Moves && e.Outcome != Promotes {
			continue
		}
		if e.Outcome != best.Outcome {
			if slices.ContainsFunc(best.Reasons, func(r Reason) bool { return slices.Contains(e.To, r.Node) && c.overlooks(r) }) {
				l.Effects[i].Outcome, l.Effects[i].To = Unfit, e.To
			}
			continue
		}
		for _, node := range e.To {
			key := [2]string{e.Resource, node}
			if reason := cmp.Or(c.unnoticed[key], c.traps[key]); reason.Node != "" {
				e.Outcome, e.Reasons = Unfit, append(e.Reasons, reason)
			}
		}
		l.Effects[i] = e
	}
	return nil
}

// overlooks reports whether a start or promotion would succeed in spite of a reason. DRBD itself refuses stale data.
func (c *cluster) overlooks(r Reason) bool {
	_, unnoticed := c.unnoticed[[2]string{r.Resource, r.Node}]
	return unnoticed && c.instances[r.Resource][0].Type() != "drbd"
}

// effect has no outcome for a resource that the loss leaves alone.
func effect(id, lost string, before, after place) Effect {
	e := Effect{Resource: id}
	started, promoted := without(after.active, before.active), without(after.promoted, before.promoted)
	switch {
	case len(after.active) == 0:
		e.Outcome = Nowhere
	case len(before.promoted) > 0 && len(after.promoted) == 0:
		e.Outcome = Demoted
	case len(promoted) > 0:
		e.Outcome, e.To = Promotes, promoted
	case len(started) > 0:
		e.Outcome, e.To = Moves, started
	case after.stopped && !before.stopped && len(without(before.active, after.active)) == 0:
		e.Outcome, e.To = Restarts, after.active
	case slices.Contains(before.active, lost):
		e.Outcome, e.To = Continues, after.active
	}
	return e
}

// excuseTied marks the failures that would remain if all other nodes were in perfect order, be it with
// their own permanent attributes or with those of the lost one.
func (c *cluster) excuseTied(lost pengine.Node, effects []Effect) error {
	tied := slices.DeleteFunc(slices.Clone(effects), func(e Effect) bool { return !e.Fails() })
	for _, change := range []func(*cib.Element, pengine.Node) *cib.Element{nil, allLike} {
		if len(tied) == 0 {
			return nil
		}
		root := c.ideal(lost)
		if change != nil {
			root = change(root, lost)
		}
		res, err := schedule(root, c.Now, false)
		if err != nil {
			return err
		}
		best := placesOf(res)
		tied = slices.DeleteFunc(tied, func(e Effect) bool {
			p := best[e.Resource]
			return e.Outcome == Nowhere && len(p.active) > 0 || e.Outcome == Demoted && len(p.promoted) > 0
		})
	}
	for i, e := range effects {
		if slices.ContainsFunc(tied, func(t Effect) bool { return t.Resource == e.Resource }) {
			effects[i].Outcome = Tied
		}
	}
	return nil
}

// duration returns the longest path through a graph, by recorded times and by timeouts.
func (c *cluster) duration(g *pengine.Graph) (usual, limit time.Duration) {
	actions, ends := map[int]*pengine.GraphAction{}, map[int][2]time.Duration{}
	for _, a := range g.Actions {
		actions[a.ID] = a
	}
	var end func(id int) [2]time.Duration
	end = func(id int) [2]time.Duration {
		t, known := ends[id]
		a := actions[id]
		if known || a == nil {
			return t
		}
		ends[id] = t // an ordering loop ends here
		for _, input := range a.Inputs {
			before := end(input)
			t = [2]time.Duration{max(t[0], before[0]), max(t[1], before[1])}
		}
		if a.Kind == pengine.RscOp && a.Primitive != nil && a.Operation != "monitor" && a.Operation != "cancel" {
			t[0] += c.took[[2]string{cib.BaseID(a.Primitive.ID), a.Operation}]
			t[1] += time.Duration(number(a.Param("CRM_meta_timeout"))) * time.Millisecond
		}
		ends[id] = t
		return t
	}
	for _, a := range g.Actions {
		t := end(a.ID)
		usual, limit = max(usual, t[0]), max(limit, t[1])
	}
	return usual, limit
}

func without(list, drop []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(drop, s) })
}

// earlier returns the earlier of two times, of which zero means never.
func earlier(a, b time.Time) time.Time {
	if !b.IsZero() && b.Before(a) {
		return b
	}
	return cmp.Or(a, b)
}
