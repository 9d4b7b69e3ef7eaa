package sim

import (
	"slices"
	"time"
)

// drawTraits makes the services of [Scenario.drawServices] awkward, and may add a guest.
func (sc *Scenario) drawTraits(r *rng) {
	pick := func(name string, from ...traits) {
		if t := from[r.below(int64(len(from)))]; t != 0 {
			sc.setTraits(name, t)
		}
	}
	pick("db", 0, early, early, early|detached, detached, unit, unit|early)
	pick("fs", 0, filesystem, filesystem, statusless|detached)
	pick("replica", 0, 0, 0, early, early, unit, fragile)
	if m := sc.Models["fs"]; sc.traits["fs"].has(filesystem) && r.chance(2) {
		sc.Models["fs"] = Model{m.Start, sc.Models["cache"].Stop}
	}
	sc.NoReset = !sc.Watchdog && r.chance(6)
	if r.chance(2) {
		sc.addGuest()
		sc.Models[guest] = Model{sc.Models["db"].Start, sc.Models["replica"].Stop}
		pick(guest, 0, detached, detached, detached|early)
	}
	if pick("db-ip", 0, 0, scripted, scripted|detached); sc.traits["db-ip"] != 0 {
		sc.Models["db-ip"] = Model{sc.Models["db-ip"].Start, sc.Models["cache"].Stop}
	}
}

// service draws a primitive that runs on one node and has a monitor to find it, or is "".
func (g *generator) service() string {
	names := slices.DeleteFunc(primitives(g.sc.CIB), func(name string) bool { return name != "db" && name != guest || renamable(g.sc.CIB, name) != nil })
	if len(names) == 0 {
		return ""
	}
	return names[g.r.below(int64(len(names)))]
}

// awkwardKinds are what happens around the cluster, and behind its back.
var awkwardKinds = []kind{
	{"journal", 2, func(g *generator, e *Step) { e.Verb, e.Node = "journal", g.member(); g.lasts(e) }},
	{"unmanage", 2, func(g *generator, e *Step) { e.Verb, e.Resource = "unmanage", g.service(); g.lasts(e) }},
	{"rename", 2, func(g *generator, e *Step) { e.Verb, e.Resource = "rename", g.service() }},
	{"autostart", 2, func(g *generator, e *Step) {
		crash := Step{At: e.At, Verb: "crash", Node: g.member()}
		g.lasts(&crash)
		g.add(crash)
		e.Verb, e.Node, e.Resource, e.For = "enable", crash.Node, g.service(), crash.For+time.Second
	}},
	{"recover", 1, func(g *generator, e *Step) {
		nodes := g.shuffled()
		*e = Step{At: e.At + g.span(220, 300), Verb: "recover", Node: nodes[0]}
		for _, name := range nodes[len(nodes)/2:] {
			g.add(Step{At: e.At - g.span(120, 220), Verb: "crash", Node: name, For: g.span(300, 400)})
			g.add(Step{At: e.At + g.span(50, 300), Verb: "add", Node: name})
		}
	}},
}

// awkwardServices is the set-up of most of the families below.
func awkwardServices(g *generator) {
	g.sc.drawServices(g.r, 4*g.sc.Deadtime)
	g.sc.drawTraits(g.r)
}

// lose adds a step that takes a node away from the others for a time.
func (g *generator) lose(at time.Duration, node string) {
	g.add(Step{At: at, Verb: []string{"isolate", "isolate", "crash", "kill", "hang"}[g.r.below(5)], Node: node, For: g.span(150, 800)})
}

// awkwardFamilies go for the proof of a release, and for what may be active.
var awkwardFamilies = []family{
	// A node with awkward services is lost, and its daemon may die within the stops.
	{"proof", 14, 3, awkwardServices, func(g *generator, at time.Duration) {
		n := g.member()
		g.lose(at, n)
		if g.r.chance(2) {
			g.add(Step{At: at, Upon: "stop", Of: n, Verb: []string{"kill", "hang"}[g.r.below(2)], Node: n, For: g.span(1, 200)})
		}
	}},
	// The guard takes over a stop that has begun the shutdown of a slow service.
	{"successor", 14, 3, func(g *generator) {
		g.model(len(g.sc.Nodes), 6, 400)
		for _, name := range primitives(g.sc.CIB) {
			g.sc.setTraits(name, []traits{early, early | detached, early | unit, filesystem}[g.r.below(4)])
		}
	}, func(g *generator, at time.Duration) {
		n := g.member()
		g.add(Step{At: at, Verb: "isolate", Node: n, For: g.span(200, 600)})
		g.add(Step{At: at + g.span(40, 90), Verb: []string{"kill", "hang"}[g.r.below(2)], Node: n, For: g.span(1, 200)})
	}},
	// The source or the target of a migration is lost.
	{"migration", 14, 3, func(g *generator) {
		awkwardServices(g)
		g.sc.addGuest()
		g.sc.Models[guest] = Model{g.span(1, 20), g.span(10, 300)}
	}, func(g *generator, at time.Duration) {
		n := g.shuffled()
		for _, other := range n[1:] { // the first is the target
			g.add(Step{At: at, Verb: "standby", Node: other})
			g.add(Step{At: at + g.span(200, 600), Verb: "online", Node: other})
		}
		g.lose(at+g.span(0, 100), n[max(0, g.r.between(-1, 2))])
	}},
	// Services move to a node whose journal cannot be written, and then its daemon dies.
	{"journal", 14, 2, awkwardServices, func(g *generator, at time.Duration) {
		n := g.shuffled()
		g.add(Step{At: at, Verb: "journal", Node: n[0], For: g.span(400, 1200)})
		g.add(Step{At: at, Verb: "crash", Node: n[1], For: g.span(100, 300)})
		g.add(Step{At: at + g.span(300, 600), Verb: "kill", Node: n[0], For: g.span(200, 600)})
	}},
	// A service is renamed or unmanaged around the loss of a node.
	{"edited", 14, 3, awkwardServices, func(g *generator, at time.Duration) {
		e := Step{At: at + g.span(0, 300), Verb: "rename", Resource: g.service()}
		if g.r.chance(2) {
			e.Verb, e.At, e.For = "unmanage", at+g.span(0, 120), g.span(200, 900)
		}
		g.add(e)
		g.lose(at+g.sc.Deadtime, g.member())
	}},
	// Two unrelated services are edited, while a node is lost or left alone, and a daemon may restart.
	{"changed", 14, 3, func(g *generator) {
		awkwardServices(g)
		g.sc.addGuest()
	}, func(g *generator, at time.Duration) {
		for _, name := range []string{"db", guest, []string{"fs", "db", guest}[g.r.below(3)]} {
			e := Step{At: at + g.span(0, 200), Verb: "change", Resource: name}
			if name != "fs" && g.r.chance(4) {
				e.Verb = "rename"
			}
			g.add(e)
		}
		switch g.r.below(4) {
		case 0:
			g.add(Step{At: at, Verb: "maintenance", Node: g.member(), For: g.span(200, 900)})
		case 1:
			g.add(Step{At: at, Verb: "unmanage", Resource: g.service(), For: g.span(200, 900)})
		default:
			g.lose(at+g.span(0, 100), g.member())
		}
		g.add(Step{At: at + g.span(100, 300), Verb: []string{"restart", "restart", "standby", "edit"}[g.r.below(4)], Node: g.member()})
	}},
	// A machine starts a service at boot, with or without a way to the others.
	{"autostart", 60, 1, func(g *generator) {
		g.sc.Deadtime, g.sc.Keepalive = defaultDeadtime, defaultKeepalive
		g.sc.drawServices(g.r, g.sc.Deadtime)
		g.sc.drawTraits(g.r)
	}, func(g *generator, at time.Duration) {
		n, off := g.member(), g.span(10, 300)
		g.add(Step{At: at, Verb: "enable", Resource: g.service(), Node: n, For: off + time.Second})
		g.add(Step{At: at, Verb: "crash", Node: n, For: off})
		if !g.r.chance(3) {
			g.add(Step{At: at, Verb: "isolate", Node: n, For: g.span(200, 5000)})
		}
	}},
	// Long after a node was fenced for good, the others restart their daemons.
	{"survivor", 80, 1, func(g *generator) {
		g.sc.Deadtime, g.sc.Keepalive, g.sc.Nodes = defaultDeadtime, defaultKeepalive, NodeNames(int(g.r.between(2, 4)))
		g.sc.setServices("device", "stop", 0)
	}, func(g *generator, at time.Duration) {
		n := g.shuffled()
		g.add(Step{At: at, Verb: "set", Name: "stonith-action", Value: "off"})
		g.add(Step{At: at + g.span(10, 100), Verb: "crash", Node: n[0]})
		for _, name := range n[1:] {
			g.add(Step{At: at + aftermath + g.span(200, 900), Verb: "restart", Node: name})
		}
	}},
}
