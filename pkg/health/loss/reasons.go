package loss

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/options"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

// Reason is why one node would not take over.
type Reason struct {
	Node string `json:"node"`
	// Resource is the one that is held up there, which may be one that the lost resource needs.
	Resource string        `json:"resource"`
	Cause    finding.Cause `json:"cause"`
	// Text does not name the node.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`

	// early tells that the reason is an attribute which its agent has had no time to set.
	early bool
}

// unfit returns the online nodes that a check or a promotion score speaks against.
func (c *cluster) unfit() (out []Reason) {
	if c.fromHaresources() {
		return nil // the attributes of haresources mode record hb_standby and hb_takeover, not checks
	}
	seen := map[[2]string]bool{}
	for _, id := range c.judged {
		first := c.instances[id][0]
		chosen := map[string]bool{} // where the configuration has its own word on promotion
		for r := first; r.OK(); r = r.Parent() {
			for _, l := range r.Locations() {
				node := l.Node.Name()
				if c.watches[l.ID] == nil {
					chosen[node] = chosen[node] || l.Role == "Promoted"
				} else if key := [2]string{l.ID, node}; l.Score < 0 && l.Node.Online() && !l.Node.Standby() && !seen[key] {
					seen[key] = true
					out = append(out, c.failedCheck(r.XMLID(), l.Node, l.ID))
				}
			}
		}
		if p := c.plan[id]; len(p.promoted) > 0 && first.Parent().Promotable() && !first.IsPostgres() { // it needs only some standbys in sync
			for _, node := range without(p.active, p.promoted) {
				n := c.res.FindNode(node)
				streams := strings.HasPrefix(n.Attrs()[id+"-data-status"], "STREAMING") // pgsql scores only its one synchronous standby
				if r, low := c.lowScore(id, n); low && !chosen[node] && !streams {
					out = append(out, r)
				}
			}
		}
	}
	return slices.DeleteFunc(out, func(r Reason) bool { return r.early || r.Cause == finding.NotInSync }) // a database reports on its own servers
}

// OnlyUnfit is [Analyze] without the losses, which are nearly all of its work.
func OnlyUnfit(in Input) (*Analysis, error) {
	c, err := load(in)
	if err != nil {
		return nil, err
	}
	return &Analysis{Unfit: c.unfit(), Until: c.until}, nil
}

func (c *cluster) fromHaresources() bool {
	return slices.ContainsFunc(c.Root.Path("configuration", "crm_config").All("cluster_property_set"), func(set *cib.Element) bool { return set.ID() == options.HaresourcesSet })
}

func (c *cluster) failedCheck(id string, n pengine.Node, constraint string) Reason {
	r := Reason{Node: n.Name(), Resource: id, Cause: finding.CheckFails, early: len(c.settling[n.Name()]) > 0,
		Remedy: fmt.Sprintf("repair on %s what sets %s", n.Name(), strings.Join(c.watches[constraint], ", "))}
	if c.fromHaresources() {
		r.Remedy = "run hb_takeover on " + n.Name() + " when it is to take over"
	}
	for _, db := range definition.Names(c.Root) {
		if slices.Contains(c.watches[constraint], definition.ReadAttribute(db)) {
			r.Cause, r.Text, r.Remedy = finding.NotInSync, db+" is not ready for queries there", "quorate postgres status "+db
			return r
		}
	}
	var values []string
	for _, name := range c.watches[constraint] {
		value, set := n.Attrs()[name]
		check, generated := n.Check(name)
		if why := n.Attrs()[agents.TrackErrorPrefix+name]; value == "failed" && why != "" || generated && value != "ok" {
			if r.Text, r.early = name+" fails: "+why, r.early && !set; generated {
				r.Text = check.Sentence("")
			}
			r.Remedy = fmt.Sprintf("repair that on %s; to take the node out of service meanwhile: quorate node standby %[1]s", n.Name())
			return r
		}
		if r.early = r.early && !set; !set {
			value = "not set"
		}
		values = append(values, name+" is "+value)
	}
	r.Text = fmt.Sprintf("%s (location %s)", strings.Join(values, ", "), constraint)
	return r
}

// inquiry finds the reasons for the failures of one loss.
type inquiry struct {
	*cluster
	// after is the explained plan without the node.
	after  *pengine.Result
	failed map[string]Outcome
	whys   map[string]*pengine.Why
}

func (c *cluster) explain(after *pengine.Result, l Loss) {
	q := &inquiry{cluster: c, after: after, failed: map[string]Outcome{}, whys: map[string]*pengine.Why{}}
	for _, e := range l.Effects {
		if e.Fails() {
			q.failed[e.Resource] = e.Outcome
		}
	}
	for i := range l.Effects {
		e := &l.Effects[i]
		for _, n := range c.nodes {
			if e.Fails() && n.Name() != l.Node {
				e.Reasons = append(e.Reasons, q.reason(e.Resource, n, nil))
			}
		}
		if slices.ContainsFunc(e.Reasons, func(r Reason) bool { return r.early }) {
			e.Outcome, e.Reasons = Undecided, nil
		}
	}
}

// reason says why a node does not take over; path has the resources that led to this one.
func (q *inquiry) reason(id string, n pengine.Node, path []string) Reason {
	node := n.Name()
	r := Reason{Node: node, Resource: id, Cause: finding.Constraint, Remedy: "quorate why " + id + " " + node}
	switch {
	case !n.Online() || n.Unclean():
		r.Cause, r.Text, r.Remedy = finding.NodeOut, "offline", "start "+node+" and its daemon"
		return r
	case n.StandbyOnFail():
		r.Cause, r.Text, r.Remedy = finding.NodeOut, "in standby after a failure", "quorate resource retry --all "+node
		return r
	case n.Standby():
		r.Cause, r.Text, r.Remedy = finding.NodeOut, "in standby", "quorate node online "+node
		return r
	case n.Maintenance():
		r.Cause, r.Text, r.Remedy = finding.NodeOut, "in maintenance", "quorate node online "+node
		return r
	}
	path = append(path, id)
	against, sentence := q.against(id, node)
	for _, x := range against {
		if found, ok := q.named(r, n, x); ok {
			return found
		}
	}
	if found, capped := q.noReplica(id, node); capped && q.failed[id] == Demoted {
		return found
	}
	// What it needs is the better answer, if that fails too. An ordering leaves no trace in the scores.
	needs := q.orderedAfter(id)
	for _, x := range slices.Backward(against) {
		if x.With != "" && q.res.Find(x.With).OK() {
			needs = append([]string{x.With}, needs...)
		}
	}
	for _, need := range needs {
		for x := range primitives([]pengine.Resource{q.res.Find(need)}) {
			if other := x.XMLID(); q.failed[other] != "" && !slices.Contains(path, other) {
				return q.reason(other, n, path)
			}
		}
	}
	r.Text = cmp.Or(sentence, "the constraints of "+id+" do not allow it")
	return r
}

// named puts into words what is wrong with the node itself.
func (q *inquiry) named(r Reason, n pengine.Node, x pengine.Contribution) (_ Reason, ok bool) {
	if obstacle, known := q.obstacles[x.ID]; known {
		return obstacle, true
	}
	switch id := r.Resource; {
	case q.watches[x.ID] != nil:
		return q.failedCheck(id, n, x.ID), true
	case x.Kind == "promotion score":
		return q.lowScore(id, n)
	case x.Kind == "location" && strings.HasPrefix(x.ID, plan.BanPrefix):
		r.Cause, r.Text, r.Remedy = finding.Banned, "banned by "+x.ID, "quorate resource clear "+q.owner(x.ID, id)
	case x.Kind == "migration-threshold", strings.HasPrefix(x.Kind, "fail"):
		r.Cause, r.Text, r.Remedy = finding.FailedThere, id+" has failed there", "remove the cause, then run: quorate resource retry "+id
	case x.Kind == "capacity":
		r.Cause, r.Text, r.Remedy = finding.Capacity, "not enough capacity ("+x.Option+")", "raise the utilization of the node, or lower that of the resources"
	case x.Kind == "location" && n.Unhealthy() && x.Option != "":
		r.Cause, r.Text = finding.CheckFails, "its health is "+x.Option
	case q.reads[x.ID] != nil:
		var values []string
		for _, name := range q.reads[x.ID] {
			values = append(values, name+" is "+cmp.Or(n.Attrs()[name], "not set"))
		}
		r.Text = fmt.Sprintf("%s (location %s)", strings.Join(values, ", "), x.ID)
		r.Remedy = "set the attribute there; to tie " + id + " to a node, name the nodes in its constraints"
	case x.Kind == "location" && plan.FencesDRBD(cib.New("rsc_location", "id", x.ID)):
		r.Cause, r.Text = finding.NotReplicating, "DRBD has marked its data as out of date, by "+x.ID
		r.Remedy = "repair the replication; DRBD removes that constraint when the node has caught up, and removing it earlier can lose writes. " +
			"If both disks have been UpToDate for minutes, run drbdadm disconnect and then connect on " + n.Name()
	case x.Kind == "location" && q.failed[id] == Demoted && q.forbidsPromotion(x.ID):
		r.Text, r.Remedy = "location "+x.ID+" forbids its promotion", "remove that constraint, or ban "+id+" from the node altogether"
	default:
		return r, false
	}
	return r, true
}

// forbidsPromotion takes the id of a location or of its rule.
func (q *inquiry) forbidsPromotion(id string) bool {
	return slices.ContainsFunc(q.Root.Path("configuration", "constraints").All("rsc_location"), func(l *cib.Element) bool {
		return (l.ID() == id || l.First("rule").ID() == id) && bansPromotion(l)
	})
}

// owner returns the resource that a ban is about.
func (q *inquiry) owner(ban, fallback string) string {
	for _, l := range q.Root.Path("configuration", "constraints").All("rsc_location") {
		if l.ID() == ban || l.First("rule").ID() == ban {
			return cmp.Or(l.Get("rsc"), fallback)
		}
	}
	return fallback
}

// orderedAfter returns the resources that must be started or promoted before one.
func (q *inquiry) orderedAfter(id string) (firsts []string) {
	for _, o := range q.Root.Path("configuration", "constraints").All("rsc_order") {
		for r := q.instances[id][0]; r.OK(); r = r.Parent() {
			if o.Get("then") == r.XMLID() && o.Get("kind") != "Optional" && q.res.Find(o.Get("first")).OK() {
				firsts = append(firsts, o.Get("first"))
			}
		}
	}
	return firsts
}

// against returns what counts against a start or promotion on a node, the worst first, and
// the scheduler's own sentence about it.
func (q *inquiry) against(id, node string) (list []pengine.Contribution, sentence string) {
	if q.failed[id] == Demoted {
		for i, line := range q.after.Scores {
			if line.Step == "" && line.Node == node && q.holds(line.Resource, id) {
				list = append(list, q.after.LineWhy(i)...)
			}
		}
	}
	if len(list) == 0 {
		if q.whys[id] == nil {
			q.whys[id] = q.after.Why(id)
		}
		w := q.whys[id]
		if w != nil && len(w.Members) > 0 { // an instance that has found no node has the answer
			w = w.Members[max(0, slices.IndexFunc(w.Members, func(m *pengine.Why) bool { return len(m.Nodes) == 0 }))]
		}
		if w == nil {
			return nil, ""
		}
		if i := slices.IndexFunc(w.Scores, func(s pengine.NodeWhy) bool { return s.Node == node }); i >= 0 {
			list = slices.Clone(w.Scores[i].Contributions)
			_, sentence, _ = strings.Cut(w.Scores[i].Sentence, ": ")
		}
		sentence = cmp.Or(w.Blocked, sentence)
	}
	list = slices.DeleteFunc(list, func(x pengine.Contribution) bool { return x.Value >= 0 })
	slices.SortStableFunc(list, func(x, y pengine.Contribution) int { return cmp.Compare(x.Value, y.Value) })
	return list, sentence
}

// holds reports whether an instance of a clone is a primitive, or the group around it.
func (q *inquiry) holds(instance, id string) bool {
	name := cib.BaseID(instance)
	return name == id || name == q.instances[id][0].Parent().XMLID()
}
