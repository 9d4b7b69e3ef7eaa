package loss

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/finding"
)

// scorePrefix begins the node attribute that holds a promotion score.
const scorePrefix = "master-"

// hinder turns obstacles into bans, which is what the failed start would lead to. An obstacle
// stops nothing that already runs on its node; there it prevents only a promotion.
func (c *cluster) hinder() {
	c.obstacles, c.unnoticed, c.traps = map[string]Reason{}, map[[2]string]Reason{}, map[[2]string]Reason{}
	var bans, noticed []*cib.Element
	for _, n := range c.nodes {
		node := n.Name()
		for _, o := range slices.Concat(c.Obstacles[node], c.withoutData(n), withoutCarrier(n)) {
			if c.instances[o.Resource] == nil {
				continue
			}
			// The scheduler knows the members of a clone only through the clone.
			target := c.instances[o.Resource][0]
			if c.cloned(o.Resource) {
				target = target.Outermost()
			}
			id := fmt.Sprintf("#obstacle-%s-%s", node, o.Resource)
			ban := cib.New("rsc_location", "id", id, "rsc", target.ID(), "node", node, "score", "-INFINITY")
			if c.runsOn(o.Resource, node) {
				if !target.Promotable() || slices.Contains(c.plan[o.Resource].promoted, node) {
					continue
				}
				ban = ban.WithAttr("role", "Promoted")
			}
			reason := Reason{Node: node, Resource: o.Resource, Cause: o.Cause, Text: o.Resource + ": " + o.Text, Remedy: o.Remedy}
			if _, known := c.obstacles[id]; !known {
				c.obstacles[id] = reason
				bans = append(bans, ban)
			}
			if key := [2]string{o.Resource, node}; o.Unnoticed() {
				c.unnoticed[key] = cmp.Or(c.unnoticed[key], reason)
			} else if o.Traps && !c.runsOn(o.Resource, node) {
				c.traps[key] = cmp.Or(c.traps[key], reason)
			} else if !c.runsOn(o.Resource, node) && !slices.ContainsFunc(noticed, func(e *cib.Element) bool { return e.ID() == id }) {
				noticed = append(noticed, ban)
			}
		}
	}
	if c.hindered = withBans(c.Root, bans); len(noticed) < len(bans) {
		c.actual = withBans(c.Root, noticed)
	}
}

// withoutCarrier returns an obstacle for each address whose interface has lost carrier. The scheduler still uses such a node as a last resort.
func withoutCarrier(n pengine.Node) (out []finding.Obstacle) {
	for word := range strings.FieldsSeq(n.Attrs()[pengine.NoCarrierAttribute]) {
		if nic, ids, lost := strings.Cut(word, ":lost:"); lost {
			for id := range strings.SplitSeq(ids, ",") {
				out = append(out, finding.Obstacle{Resource: id, Cause: finding.NoNetwork, Starts: true, Text: nic + " is down or has no carrier", Remedy: "check the interface, the cable and the switch port"})
			}
		}
	}
	return out
}

func withBans(root *cib.Element, bans []*cib.Element) *cib.Element {
	if len(bans) == 0 {
		return root
	}
	return withSection(root, "constraints", func(e *cib.Element) *cib.Element { return e.WithChildren(slices.Concat(e.Children, bans)...) })
}

// withSection returns a document in which a section of the configuration is changed.
func withSection(root *cib.Element, name string, change func(*cib.Element) *cib.Element) *cib.Element {
	conf := root.First("configuration")
	old := conf.First(name)
	if old == nil {
		return root.WithReplaced(conf, conf.WithChild(change(cib.New(name))))
	}
	return root.WithReplaced(conf, conf.WithReplaced(old, change(old)))
}

// ideal returns the document in which a node is down and nothing is wrong with any other:
// each is online, has room, has never failed, may be promoted, and passes the checks that
// the lost node passes. What does not run even then is tied by the configuration.
func (c *cluster) ideal(lost pengine.Node) *cib.Element {
	var attributes []*cib.Element
	for _, nv := range transientOf(lost) {
		if name := nv.Get("name"); !passing(name) {
			attributes = append(attributes, nv)
		}
	}
	for _, id := range c.judged {
		if len(c.plan[id].promoted) > 0 {
			attributes = append(attributes, cib.New("nvpair", "id", "#score-"+id, "name", scorePrefix+id, "value", "1000"))
		}
	}
	transient := cib.New("transient_attributes").WithChild(cib.New("instance_attributes", "id", "#ideal").WithChildren(attributes...))
	old := c.Root.First("status")
	status := slices.DeleteFunc(slices.Clone(old.Children), func(e *cib.Element) bool { return e.Name == "node_state" || e.Name == "registers" })
	for _, n := range c.nodes {
		state := cib.New("node_state", "id", n.ID(), "uname", n.Name(), "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member").WithChild(transient)
		if n == lost {
			state = cib.New("node_state", "id", n.ID(), "uname", n.Name(), "in_ccm", "false", "crmd", "offline", "join", "down", "expected", "down")
		}
		status = append(status, state)
	}
	root := c.Root.WithReplaced(old, old.WithChildren(status...))
	for section, drop := range map[string]func(*cib.Element) bool{
		"crm_config":  func(e *cib.Element) bool { return e.Get("name") == "placement-strategy" },
		"nodes":       func(e *cib.Element) bool { return passing(e.Get("name")) },
		"constraints": func(e *cib.Element) bool { return strings.HasPrefix(e.ID(), plan.BanPrefix) || bansPromotion(e) },
	} {
		root = withSection(root, section, func(e *cib.Element) *cib.Element { return pruned(e, drop) })
	}
	return root
}

// bansPromotion reports whether a location keeps an instance from being promoted. A replica is
// there to take over, so that is no way to tie a resource.
func bansPromotion(location *cib.Element) bool {
	return location.Name == "rsc_location" && slices.ContainsFunc(append(location.All("rule"), location), func(e *cib.Element) bool {
		role := cmp.Or(e.Get("role"), location.Get("role"))
		return (strings.EqualFold(role, "Promoted") || strings.EqualFold(role, "Master")) && strings.HasPrefix(e.Get("score"), "-")
	})
}

// allLike gives each node the permanent attributes of one, so that only their names tell them apart.
func allLike(root *cib.Element, model pengine.Node) *cib.Element {
	return withSection(root, "nodes", func(nodes *cib.Element) *cib.Element {
		var sets []*cib.Element
		for _, n := range nodes.All("node") {
			if n.Get("uname") == model.Name() {
				sets = n.All("instance_attributes")
			}
		}
		list := slices.Clone(nodes.Children)
		for i, n := range list {
			list[i] = n.WithChildren(sets...)
		}
		return nodes.WithChildren(list...)
	})
}

// passing reports whether a node attribute is a passing state that the scheduler itself acts on.
func passing(name string) bool {
	return slices.Contains([]string{"standby", "maintenance", "shutdown", "terminate", pengine.NoCarrierAttribute, pengine.NoPathAttribute}, name) ||
		slices.ContainsFunc([]string{scorePrefix, "fail-count-", "last-failure-", pengine.BackoffPrefix, pengine.CrashesPrefix, pengine.NotReplicatingPrefix}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

func pruned(e *cib.Element, drop func(*cib.Element) bool) *cib.Element {
	if len(e.Children) == 0 {
		return e
	}
	out := *e
	out.Children = nil
	for _, child := range e.Children {
		if !drop(child) {
			out.Children = append(out.Children, pruned(child, drop))
		}
	}
	return &out
}
