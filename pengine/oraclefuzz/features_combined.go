package oraclefuzz

import (
	"strconv"

	"github.com/quorate/quorate/cib"
)

// fenced turns fencing on, with a device.
func (g *gen) fenced() {
	g.props = set(g.props, "stonith-enabled", "true")
	if len(g.fencers()) == 0 {
		g.addPrimitive().fence()
	}
}

// usedTemplate adds a template and some primitives made from it.
func (g *gen) usedTemplate() *rsc {
	t := g.primitive()
	t.kind, t.id, t.params = "template", g.name("tmpl"), nil
	g.tmpls = append(g.tmpls, t)
	for range 1 + g.r.IntN(2) {
		l := g.addPrimitive()
		l.template, l.class, l.provider, l.typ, l.ops = t.id, t.class, t.provider, t.typ, nil
	}
	return t
}

// combinedFeatures are meetings of features that chance alone brings about too seldom.
var combinedFeatures = []Feature{
	{"node-banned", phaseNodes, func(g *gen) {
		n := g.someNode()
		n.join, n.expected = "banned", pick(g, "member", "down", "banned")
	}, state("join", "banned")},
	{"remote-reconnect-failed", phaseResources, func(g *gen) {
		g.fenced()
		c := g.addRemote()
		c.params = set(c.params, "reconnect_interval", pick(g, "60s", "5min", "24h"))
		n := g.nodes[len(g.nodes)-1]
		g.late = append(g.late, func() {
			if p := g.place(func(p *place) bool { return p.leaf == c && p.state == "started" && p.fate == "" }); p != nil {
				p.fate = "failed-start"
				if g.chance(0.7) {
					g.failCount(p, "", pick(g, "1", "INFINITY"))
				}
			}
			n.inCCM, n.fenced = pick(g, "true", "false"), pick(g, "", "", "0", strconv.Itoa(Now-100))
		})
	}, nv("reconnect_interval", "*")},
	{"priority-fencing-guest", phaseResources, func(g *gen) {
		g.fenced()
		g.props = set(g.props, "priority-fencing-delay", "15s")
		vm := g.addGuest()
		for range 4 {
			r := g.addPrimitive()
			r.meta = set(r.meta, "priority", pick(g, "1", "5", "100"))
		}
		g.late = append(g.late, func() {
			if p := g.place(func(p *place) bool { return p.leaf == vm && p.state == "started" }); p != nil {
				p.node.inCCM, p.node.crmd = "false", "offline"
			}
		})
	}, func(v view) bool { return nv("priority-fencing-delay", "*")(v) && nv("remote-node", "*")(v) }},
	{"template-with-template", phaseConstraints, func(g *gen) {
		g.constrain(cib.New("rsc_colocation", "id", g.name("col"), "rsc", g.usedTemplate().id, "with-rsc", g.usedTemplate().id, "score", g.score()))
	}, func(v view) bool { return len(v.conf["template"]) > 1 }},
	{"value-source-by-node", phaseConstraints, func(g *gen) {
		l := g.plain()
		if g.chance(0.5) {
			l.params = set(l.params, "where", "x")
		}
		on := g.rule([]string{"score", "INFINITY"}, g.expr("#uname", pick(g, "eq", "ne"), "value", g.aNode().name))
		l.extra = append(l.extra, g.guarded("instance_attributes", on, pair{"where", "y"}))
		g.scatter("zone", "x", "y")
		g.constrain(g.ruled(nil, g.expr("zone", pick(g, "eq", "ne"), "value", "where", "value-source", "param")).WithAttr("rsc", l.id))
	}, has("expression", "value-source", "param")},
	{"utilization-bundle", phaseResources, func(g *gen) {
		for _, k := range g.addBundle().kids {
			k.util = set(k.util, "cpu", strconv.Itoa(1+g.r.IntN(4)))
		}
		g.want["utilization-more"] = true
	}, in("bundle", "utilization")},
}
