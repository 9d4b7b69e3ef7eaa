package crmmon

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/health"
)

// cluster is the whole picture: the document and what the engine makes of it.
type cluster struct {
	*pengine.Result
	root *cib.Element
	o    Options
	now  time.Time
	// instance is the resource that Options.Resource means in lists.
	instance string
}

// newCluster has the engine understand a document; one without a configuration
// is an empty cluster.
func newCluster(root *cib.Element, o Options) *cluster {
	if root == nil {
		root = cib.New("cib")
	}
	if root.First("configuration") == nil {
		root = root.WithChild(cib.New("configuration"))
	}
	res, err := pengine.Schedule(root, o.Now, pengine.Options{StatusOnly: true, ShowPending: true, Constraints: o.Bans || o.Tickets, Log: o.log})
	if err != nil { // only a document without a configuration is an error
		return newCluster(cib.New("cib"), o)
	}
	c := &cluster{Result: res, root: root, o: o, now: o.Now}
	// What a globally unique clone copies means its first instance.
	if r := res.Find(o.Resource); o.Resource != "" && r.OK() {
		if c.instance = r.Name(); strings.Contains(o.Resource, ":") {
			c.instance = res.FindHistory(o.Resource).ID()
		}
	}
	return c
}

// list are the options of the list of resources.
func (c *cluster) list() pengine.ListOptions {
	o := pengine.ListOptions{Inactive: c.o.Inactive, Brief: c.o.Brief, Detail: c.o.Detail}
	if c.o.Node != "" {
		o.Node = c.onNode
	}
	if c.o.Resource != "" {
		o.Resource = func(id string) bool { return id == c.instance || c.tagged(c.o.Resource, id) }
	}
	return o
}

// tagged tells whether a tag names an object.
func (c *cluster) tagged(tag, id string) bool {
	for _, t := range c.root.Path("configuration", "tags").All("tag") {
		if t.ID() == tag {
			return slices.ContainsFunc(t.All("obj_ref"), func(r *cib.Element) bool { return r.ID() == id })
		}
	}
	return false
}

func (c *cluster) onNode(name string) bool {
	if c.o.Node == "" || strings.EqualFold(name, c.o.Node) || c.tagged(c.o.Node, name) {
		return true
	}
	n := c.FindNode(name)
	return n.OK() && c.tagged(c.o.Node, n.ID())
}

func (c *cluster) onResource(id string) bool {
	return c.o.Resource == "" || id == c.o.Resource || id == c.instance || c.tagged(c.o.Resource, id)
}

// wanted tells whether the filter lets a resource through that a history names.
func (c *cluster) wanted(r pengine.Resource, id string) bool {
	for x := r; x.OK(); x = x.Parent() {
		if c.onResource(x.ID()) || c.onResource(x.XMLID()) {
			return true
		}
	}
	return c.onResource(id)
}

// counted tells whether the brief list of a node counts a resource: the filter means
// it, or what it is directly part of.
func (c *cluster) counted(r pengine.Resource) bool {
	named := c.list().Resource
	return named == nil || named(r.Name()) || r.Parent().OK() && named(r.Parent().Name())
}

// showsOnNode tells whether a resource is listed below its node: with one member
// of a group or one part of a bundle, all of them.
func (c *cluster) showsOnNode(r pengine.Resource) bool {
	if r.Implicit() && r.Type() == "remote" && !c.o.Detail && !c.o.Brief {
		return false
	}
	return c.wanted(r, r.ID()) || r.NamedWith(c.onResource)
}

// nodes are the nodes that are shown.
func (c *cluster) nodes() (out []pengine.Node) {
	for _, n := range c.Nodes() {
		if c.onNode(n.Name()) {
			out = append(out, n)
		}
	}
	return out
}

// dc is the node that the document names as the DC, or none.
func (c *cluster) dc() pengine.Node {
	for _, n := range c.Nodes() {
		if n.IsDC() {
			return n
		}
	}
	return pengine.Node{}
}

// mixed tells whether members speak different feature sets, as during a rolling upgrade.
func (c *cluster) mixed() bool {
	sets := map[string]bool{}
	for _, n := range c.Nodes() {
		if n.Online() && n.Kind() != "remote" {
			sets[n.FeatureSet()] = true
		}
	}
	return len(sets) > 1
}

// nodeCount is how many nodes the configuration has.
func (c *cluster) nodeCount() int { return len(c.Nodes()) }

// flag returns a cluster option as a boolean.
func (c *cluster) flag(name string, def bool) bool { return boolOf(c.Option(name), def) }

func boolOf(s string, def bool) bool {
	if b, err := cib.ParseBool(s); err == nil {
		return b
	}
	return def
}

// failures are the failed actions that are shown.
func (c *cluster) failures() []health.FailedAction {
	return health.FailedActions(c.Result, func(resource, node string) bool { return c.onNode(node) && c.onResource(resource) })
}

// ban is a constraint that keeps a resource off a node.
type ban struct {
	id, rsc, node string
	at            pengine.Node
	score         int
	promoted      bool
}

// bans are the constraints with negative scores, for each node that they are about.
func (c *cluster) bans() (out []ban) {
	for _, l := range c.AllLocations() {
		if l.Score < 0 && strings.HasPrefix(l.ID, c.o.BanPrefix) && c.onResource(l.Other.ID()) {
			out = append(out, ban{l.ID, l.Other.ID(), l.Node.Name(), l.Node, int(l.Score), l.Role == "Promoted"})
		}
	}
	return out
}

// ticket is a ticket_state, or what stands for one that is not there.
func (c *cluster) tickets() (out []*cib.Element) {
	for _, id := range c.Tickets() {
		e := cib.New("ticket_state", "id", id)
		for _, x := range c.root.Path("status", "tickets").All("ticket_state") {
			if x.ID() == id {
				e = x
			}
		}
		out = append(out, e)
	}
	return out
}

// hiddenAttribute tells the cluster's own attributes from those of users.
func hiddenAttribute(name string) bool {
	return slices.ContainsFunc([]string{"fail-count", "last-failure", "standby", "shutdown", "terminate", "#"}, func(p string) bool { return strings.HasPrefix(name, p) })
}

// attributes are the names of the attributes of a node that are shown.
func attributes(n pengine.Node) (names []string) {
	for a := range n.Attrs() {
		if !hiddenAttribute(a) {
			names = append(names, a)
		}
	}
	slices.Sort(names)
	return names
}

// Expected returns the value that an attribute of a node has when the ping agent
// that runs there reaches all its hosts; ok is false if none sets it.
func Expected(root *cib.Element, node, name string, now time.Time) (value int, ok bool) {
	c := newCluster(root, Options{Now: now})
	return expected(c.FindNode(node), name)
}

func expected(n pengine.Node, name string) (want int, ok bool) {
	if !n.OK() {
		return 0, false
	}
	for _, r := range n.Running() {
		if r.Type() != "ping" && r.Type() != "pingd" || r.Orphan() {
			continue
		}
		params := r.Params(n)
		if cmp.Or(params["name"], "pingd") != name {
			continue
		}
		multiplier, err := strconv.Atoi(params["multiplier"])
		if err != nil {
			multiplier = 1
		}
		return multiplier * len(strings.Fields(params["host_list"])), true
	}
	return 0, false
}

// Simple returns the state in one line (crm_mon -s) for monitoring systems,
// and whether all is well: there is a DC, and no node is offline.
func Simple(root *cib.Element, now time.Time) (line string, ok bool) {
	c := newCluster(root, Options{Now: now})
	var problems []string
	if !c.dc().OK() {
		problems = append(problems, "No DC")
	}
	online, standby, maintenance := 0, 0, 0
	for _, n := range c.nodes() {
		switch {
		case n.Online() && n.Standby():
			standby++
		case n.Online() && n.Maintenance():
			maintenance++
		case n.Online():
			online++
		default:
			problems = append(problems, "offline node: "+n.Name())
		}
	}
	if len(problems) > 0 {
		if !c.dc().OK() && len(problems) > 1 {
			problems[0] += ","
		}
		return "CLUSTER WARN: " + strings.Join(problems, " "), false
	}
	line = fmt.Sprintf("CLUSTER OK: %d node%s online", online, plural(online))
	if standby > 0 {
		line += fmt.Sprintf(", %d standby node%s", standby, plural(standby))
	}
	if maintenance > 0 {
		line += fmt.Sprintf(", %d maintenance node%s", maintenance, plural(maintenance))
	}
	total, _, _ := c.Counts()
	return line + fmt.Sprintf(", %d resource instance%s configured", total, plural(total)), true
}
