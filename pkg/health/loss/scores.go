package loss

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
)

// score is the promotion score of a resource on a node.
func (c *cluster) score(id string, n pengine.Node) (value string, set bool) {
	value, set = n.Attrs()[scorePrefix+id]
	for _, x := range c.instances[id] { // the instances of a unique clone have their own
		if own, ok := n.Attrs()[scorePrefix+x.ID()]; ok {
			value, set = own, true
		}
	}
	return value, set
}

// lowScore reports whether the promotion score of a node is negative, missing or that of old data.
func (c *cluster) lowScore(id string, n pengine.Node) (Reason, bool) {
	r := Reason{Node: n.Name(), Resource: id, Cause: finding.PromotionScore, Remedy: fmt.Sprintf("check on %s that %s replicates and is up to date", n.Name(), id)}
	value, set := c.score(id, n)
	if !set && !slices.Contains(c.plan[id].active, n.Name()) {
		r, _ = c.noReplica(id, n.Name())
		return r, true
	}
	if first := c.instances[id][0]; first.IsPostgres() {
		refusal := c.res.PromotionRefusal(id, n.Name())
		r.Cause, r.Text, r.Remedy = finding.NotInSync, id+" cannot be promoted: "+refusal, "quorate postgres status "+id
		return r, refusal != ""
	}
	if !set {
		r.Text, r.early = id+" has no promotion score", c.settles(id, n.Name()) || !c.runsOn(id, n.Name())
		return r, true
	}
	if o, lacks := c.lacksData(id, n, value); lacks {
		r.Cause, r.Text, r.Remedy = o.Cause, id+": "+o.Text, o.Remedy
		return r, true
	}
	r.Text = fmt.Sprintf("the promotion score of %s is %s", id, value)
	if meaning := c.replication(id, n, value); meaning != "" {
		// A standby connects only after the promotion, and is scored by the primary's next monitor.
		r.Text, r.early = fmt.Sprintf("%s %s (promotion score %s)", id, meaning, value), c.settles(id, n.Name()) ||
			slices.ContainsFunc(c.plan[id].promoted, func(node string) bool { return c.settles(id, node) })
		r.Remedy = fmt.Sprintf("see the server's log on %s, and check primary_conninfo, its password and pg_hba.conf", n.Name())
	}
	return r, strings.HasPrefix(value, "-")
}

// noReplica is the reason of a node without an instance. capped tells that clone-max allows no further one.
func (c *cluster) noReplica(id, node string) (_ Reason, capped bool) {
	clone, active := c.instances[id][0].Outermost(), c.plan[id].active
	r := Reason{Node: node, Resource: id, Cause: finding.PromotionScore, Text: "no replica of " + id + " runs there", Remedy: "quorate why " + clone.ID() + " " + node}
	most := clone.Meta()["clone-max"]
	if capped = most != "" && number(most) <= int64(len(active)) && !slices.Contains(active, node); capped {
		r.Text, r.Remedy = r.Text+", because clone-max is "+most, "raise or remove clone-max of "+clone.ID()
	}
	return r, capped
}

// replication says what a PostgreSQL agent means by a negative score, or returns "".
func (c *cluster) replication(id string, n pengine.Node, score string) string {
	const disconnected = "does not replicate: it is not connected to the primary"
	switch agent, status := c.instances[id][0].Type(), n.Attrs()[id+"-data-status"]; {
	case !strings.HasPrefix(score, "-"):
	case agent == "pgsqlms" && score == "-1000", agent == "pgsql" && status == "DISCONNECT":
		return disconnected
	case agent == "pgsqlms" && score == "-1":
		return "does not replicate yet: it is starting up or being copied"
	case agent == "pgsqlms":
		return "lags behind the primary by more than maxlag"
	case agent == "pgsql" && status != "":
		return "has the replication state " + status
	}
	return ""
}

// ObjectToPromotion says why a clone's promoted role should not be moved to a node, or returns "".
// root has the constraint of the move, and plan is the scheduler's result for it. Without a healthy
// primary that constraint outweighs every finite promotion score, even one by which an agent says that the data is old.
func ObjectToPromotion(root *cib.Element, plan *pengine.Result, clone, node string, now time.Time) string {
	c, n := newCluster(Input{Root: root, Now: now}, plan), plan.FindNode(node)
	for _, id := range c.judged {
		instances, promoted := c.instances[id], c.plan[id].promoted
		if instances[0].Outermost().ID() != clone || len(promoted) == 0 ||
			slices.ContainsFunc(instances, func(r pengine.Resource) bool { return r.Promoted() && slices.Contains(r.Running(), n) }) {
			continue
		}
		// Some agents set no scores, and leave the choice to constraints.
		scored := slices.ContainsFunc(c.nodes, func(other pengine.Node) bool { _, set := c.score(id, other); return set })
		_, set := c.score(id, n)
		if r, low := c.lowScore(id, n); low && (set || scored && !r.early) {
			return fmt.Sprintf("on %s, %s", node, r.Text)
		}
		if !slices.Contains(promoted, node) {
			text := fmt.Sprintf("%s would not be promoted on %s; see quorate why %s", id, node, clone)
			if w := plan.Why(clone); w != nil {
				text += ". With the move: " + w.Sentence
			}
			return text
		}
	}
	return ""
}
