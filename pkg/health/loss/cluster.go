package loss

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// settleTime is how long after its start the agent of a clone may take to publish its
// promotion score or attribute. Many do so only in their first monitor, and then dampened.
const settleTime = 45 * time.Second

// cluster is the present state, which every loss starts from.
type cluster struct {
	Input
	res   *pengine.Result
	nodes []pengine.Node
	plan  map[string]place
	// judged are the ids of the managed primitives that are to be active, in the order of the configuration.
	judged    []string
	instances map[string][]pengine.Resource
	// hindered is Root with a ban for each obstacle, and obstacles the reason behind each such ban.
	hindered  *cib.Element
	obstacles map[string]Reason
	// actual has only the bans that a failed start would lead to; it is nil if those are all.
	// unnoticed has, by resource and node, an obstacle that fails no operation.
	actual    *cib.Element
	unnoticed map[[2]string]Reason
	// traps has those that fail an operation, and may still keep the resource from going on to another node.
	traps map[[2]string]Reason
	// watches has the transient attributes that a location constraint or one of its rules reads.
	watches map[string][]string
	// reads has the other attributes that they read, but for the built-in ones.
	reads map[string][]string
	// settling has, by node, the clones of which an instance is starting there or has only just started.
	settling map[string][]string
	// took is how long an operation of a resource took the last time.
	took  map[[2]string]time.Duration
	until time.Time
}

func newCluster(in Input, res *pengine.Result) *cluster {
	c := &cluster{Input: in, res: res, plan: placesOf(res), until: res.NextChange, instances: map[string][]pengine.Resource{}}
	c.nodes = slices.DeleteFunc(slices.Clone(res.Nodes()), func(n pengine.Node) bool { return n.Kind() == "ping" || n.Kind() == "remote" })
	for r := range primitives(res.Top()) {
		id := r.XMLID()
		// A fence device is used whether it is active or not.
		if c.instances[id] == nil && len(c.plan[id].active) > 0 && r.Managed() && !r.Orphan() && !r.Implicit() && r.Class() != "stonith" {
			c.judged = append(c.judged, id)
		}
		c.instances[id] = append(c.instances[id], r)
	}
	c.readHistory()
	c.readRules()
	c.hinder()
	return c
}

func (c *cluster) cloned(id string) bool {
	list := c.instances[id]
	return len(list) > 0 && list[0].Outermost().Kind() == pengine.Clone
}

func (c *cluster) readHistory() {
	c.settling, c.took = map[string][]string{}, map[[2]string]time.Duration{}
	for _, a := range c.res.Graph.Actions {
		if a.Primitive != nil && a.Operation == "start" && c.cloned(cib.BaseID(a.Primitive.ID)) {
			c.settling[a.Node] = append(c.settling[a.Node], cib.BaseID(a.Primitive.ID))
		}
	}
	for _, n := range c.nodes {
		for _, rsc := range n.History().First("lrm_resources").All("lrm_resource") {
			id := cib.BaseID(rsc.ID())
			for _, op := range rsc.Children {
				task := op.Get("operation")
				if task == "monitor" {
					continue
				}
				if key := [2]string{id, task}; op.Get("rc-code") == "0" {
					c.took[key] = max(c.took[key], time.Duration(number(op.Get("exec-time")))*time.Millisecond)
				}
				// A time far ahead comes from a wrong clock, and would put off the answer for as long.
				at := time.Unix(number(op.Get("last-rc-change")), 0)
				if task != "stop" && c.Now.Sub(at).Abs() < settleTime && c.cloned(id) {
					c.settling[n.Name()], c.until = append(c.settling[n.Name()], id), earlier(c.until, at.Add(settleTime))
				}
			}
		}
	}
}

// readRules finds the location constraints that follow a measurement. A permanent attribute
// is the administrator's choice, and a transient one comes from a check.
func (c *cluster) readRules() {
	transient := map[string]bool{}
	for _, n := range c.nodes {
		for _, nv := range transientOf(n) {
			transient[nv.Get("name")] = true
		}
	}
	c.watches, c.reads = map[string][]string{}, map[string][]string{}
	for _, l := range c.Root.Path("configuration", "constraints").All("rsc_location") {
		for _, rule := range l.All("rule") {
			rule.Walk(func(e *cib.Element) bool {
				for _, name := range []string{e.Get("attribute"), e.Get("score-attribute")} {
					for _, id := range []string{l.ID(), rule.ID()} {
						if transient[name] && !slices.Contains(c.watches[id], name) {
							c.watches[id] = append(c.watches[id], name)
						} else if !transient[name] && name != "" && name[0] != '#' && !slices.Contains(c.reads[id], name) {
							c.reads[id] = append(c.reads[id], name)
						}
					}
				}
				return true
			})
		}
	}
}

// settles reports whether an instance on a node has had no time yet to get a promotion score.
// The agent of another member of its clone may be the one that sets it.
func (c *cluster) settles(id, node string) bool {
	return slices.ContainsFunc(c.settling[node], func(other string) bool { return c.instances[other][0].Outermost() == c.instances[id][0].Outermost() })
}

func transientOf(n pengine.Node) (pairs []*cib.Element) {
	for _, set := range n.State().First("transient_attributes").All("instance_attributes") {
		pairs = append(pairs, set.All("nvpair")...)
	}
	return pairs
}

func (c *cluster) runsOn(id, node string) bool {
	return slices.ContainsFunc(c.instances[id], func(r pengine.Resource) bool {
		return slices.ContainsFunc(r.Running(), func(n pengine.Node) bool { return n.Name() == node })
	})
}
