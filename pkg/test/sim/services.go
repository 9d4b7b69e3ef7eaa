package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// Fencing set-ups of the configuration "services", and the policies without quorum.
var (
	fencings = []string{"off", "on", "device"}
	policies = []string{"stop", "demote", "suicide", "freeze", "ignore"}
)

// servicesCIB has an address by itself, a database on a file system with its address, a
// replicated database, and a cache on every node.
const servicesCIB = `<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="options">
<nvpair id="options-stonith-enabled" name="stonith-enabled" value="%t"/>
<nvpair id="options-no-quorum-policy" name="no-quorum-policy" value="%s"/>
</cluster_property_set></crm_config><nodes/><resources>
<group id="data">
<primitive id="fs" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="db-meta"><nvpair id="db-release" name="release-timeout" value="%[3]dms"/></meta_attributes>
<operations><op id="db-monitor" name="monitor" interval="60s"/></operations></primitive>
<primitive id="db-ip" class="ocf" provider="heartbeat" type="IPaddr">
<instance_attributes id="db-ip-params"><nvpair id="db-ip-ip" name="ip" value="192.0.2.11"/></instance_attributes></primitive>
</group>
<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr">
<instance_attributes id="ip-params"><nvpair id="ip-ip" name="ip" value="192.0.2.10"/></instance_attributes>
<operations><op id="ip-monitor" name="monitor" interval="30s"/></operations></primitive>
<clone id="replicas"><meta_attributes id="replicas-meta"><nvpair id="replicas-promotable" name="promotable" value="true"/>
<nvpair id="replicas-release" name="release-timeout" value="%[3]dms"/></meta_attributes>
<primitive id="replica" class="ocf" provider="pacemaker" type="Stateful"/></clone>
<clone id="caches"><primitive id="cache" class="ocf" provider="heartbeat" type="Dummy"/></clone>
%s</resources><constraints/>
<rsc_defaults><meta_attributes id="defaults">
<nvpair id="defaults-stickiness" name="resource-stickiness" value="1000"/>
<nvpair id="defaults-timeout" name="failure-timeout" value="5min"/>
</meta_attributes></rsc_defaults>
<op_defaults><meta_attributes id="ops"><nvpair id="ops-timeout" name="timeout" value="130s"/></meta_attributes></op_defaults>
</configuration></cib>`

const powerSwitch = `<primitive id="power" class="stonith" type="fence_dummy"><instance_attributes id="power-params">
<nvpair id="power-check" name="pcmk_host_check" value="none"/></instance_attributes></primitive>`

// setServices makes servicesCIB the configuration.
func (sc *Scenario) setServices(fencing, policy string, release time.Duration) {
	device := ""
	if fencing == "device" {
		device = powerSwitch
	}
	root, err := cib.Parse(fmt.Appendf(nil, servicesCIB, fencing != "off", policy, release.Milliseconds(), device), "services of the scenario")
	if err != nil {
		panic(err) // made above
	}
	sc.CIB, sc.CIBFile, sc.Sticky, sc.Resources, sc.StartDelay = root, "", true, 0, 0
	sc.services = fmt.Sprintf("services fencing %s policy %s release-timeout %s", fencing, policy, seconds(release))
	sc.addServed()
}

// guest is the primitive that migrates.
const guest = "vm"

// otherOps are the operations of these services that random faults hit in place of a start or stop.
var otherOps = map[string]map[string]string{
	"replica": {"start": "promote", "stop": "demote"},
	guest:     {"start": "migrate_from", "stop": "migrate_to"},
}

// addGuest adds it to servicesCIB, with the release-timeout of the database.
func (sc *Scenario) addGuest() {
	config := sc.CIB.First("configuration")
	all := config.First("resources")
	if all.First("primitive").ID() == guest {
		return
	}
	release := all.First("clone").First("meta_attributes").All("nvpair")[1].WithAttr("id", "vm-release")
	vm := cib.New("primitive", "id", guest, "class", "ocf", "provider", "heartbeat", "type", "Dummy").WithChildren(
		cib.New("meta_attributes", "id", "vm-meta").WithChildren(release, cib.New("nvpair", "id", "vm-migrate", "name", "allow-migrate", "value", "true")),
		cib.New("operations").WithChild(cib.New("op", "id", "vm-monitor", "name", "monitor", "interval", "60s")))
	sc.CIB = sc.CIB.WithReplaced(config, config.WithReplaced(all, all.WithChildren(append([]*cib.Element{vm}, all.Children...)...)))
	sc.services += " guest"
}

// services reads the line that [Scenario.setServices] makes.
func (p *parser) services(w []string) error {
	hasGuest := w[len(w)-1] == "guest"
	if hasGuest {
		w = w[:len(w)-1]
	}
	if len(w) != 7 || w[1] != "fencing" || !slices.Contains(fencings, w[2]) || w[3] != "policy" || !slices.Contains(policies, w[4]) || w[5] != "release-timeout" {
		return fmt.Errorf("services: write \"services fencing %s policy %s release-timeout DURATION [guest]\"", strings.Join(fencings, "|"), strings.Join(policies, "|"))
	}
	release, err := p.duration(w, 6)
	if err == nil {
		p.sc.setServices(w[2], w[4], max(0, release))
	}
	if err == nil && hasGuest {
		p.sc.addGuest()
	}
	return err
}

// drawServices gives a scenario services with a random set-up, policy and stop times.
func (sc *Scenario) drawServices(r *rng, longestStop time.Duration) {
	fencing, policy := []string{"off", "off", "on", "device", "device"}[r.below(5)], policies[max(0, r.between(-2, 5))%5]
	sc.Watchdog = fencing == "on" || r.chance(4)
	stop := func() time.Duration {
		return time.Duration(r.below(int64(longestStop) >> (3 * r.below(3)))).Round(time.Millisecond)
	}
	start := min(sc.Deadtime/5, defaultStart)
	sc.Models = map[string]Model{"db": {start, stop()}, "replica": {start, stop()}, "cache": {start, stop()},
		"fs": {start, start / 4}, "ip": {start / 4, start / 4}, "db-ip": {start / 4, start / 4}}
	sc.setServices(fencing, policy, time.Duration(r.below(3))*sc.Models["db"].Stop)
}

// plannedKinds are what an operator does to a running cluster.
var plannedKinds = []kind{
	{"inplace", 4, func(g *generator, e *Step) { e.Verb, e.Node = "restart", g.member() }},
	{"timers", 3, func(g *generator, e *Step) { e.Verb, e.Node, e.Amount = "reload", g.member(), int64(g.span(40, 200)) }},
	{"maintenance", 2, func(g *generator, e *Step) { e.Verb, e.Node = "maintenance", g.member(); g.lasts(e) }},
	{"shutdown", 1, func(g *generator, e *Step) { e.Verb = "shutdown"; g.lasts(e) }},
}

// serviceKinds are faults that matter most to services.
var serviceKinds = []kind{
	{"outage", 4, func(g *generator, e *Step) { e.Verb = "outage"; g.lasts(e) }},
	{"unkillable", 2, func(g *generator, e *Step) {
		e.Verb, e.Node, e.Resource, e.Kind, e.Op = "agent", g.member(), g.resource(), "fails", "force"
		g.lasts(e)
	}},
}

// serviceFamilies go for the rules of docs/exclusion.md.
var serviceFamilies = []family{
	// Nothing fails, so nothing may be fenced, killed, or stopped without a request.
	{"planned", 12, 5, func(g *generator) {
		g.sc.Deadtime, g.sc.Keepalive = defaultDeadtime, defaultKeepalive
		g.sc.drawServices(g.r, 2*g.sc.Deadtime)
	}, func(g *generator, at time.Duration) {
		e := Step{At: at}
		switch g.r.below(5) {
		case 0:
			e.Verb, e.Node, e.For = "twin", g.member(), g.span(100, 600)
			g.add(Step{At: at + g.span(0, 300), Verb: "restart", Node: g.member()})
		case 1:
			e.Verb, e.For = "outage", g.span(40, 70)
		default:
			plannedKinds[g.r.below(int64(len(plannedKinds)))].make(g, &e)
		}
		g.add(e)
	}},
	// The whole cluster is stopped, and a stop outlasts the lease.
	{"shutdown", 20, 1, func(g *generator) {
		g.sc.drawServices(g.r, g.sc.Deadtime)
		g.sc.Models["db"] = Model{g.span(1, 20), g.span(100, 600)}
	}, func(g *generator, at time.Duration) {
		g.add(Step{At: 2 * at, Verb: "shutdown", For: g.span(100, 900)})
	}},
	// Machines freeze while starts wait on them.
	{"sleeper", 10, 1, func(g *generator) {
		g.model(3, 6, 6)
		g.sc.SetResources(3, g.span(500, 700))
	}, func(g *generator, at time.Duration) {
		g.add(Step{At: at, Verb: "freeze", Node: g.member(), For: g.span(100, 400)})
	}},
	// A node is lost just before or after its deadlines change.
	{"deadlines", 10, 4, func(g *generator) {
		g.sc.drawServices(g.r, 4*g.sc.Deadtime)
	}, func(g *generator, at time.Duration) {
		change := Step{At: at + g.span(0, 100), Verb: "set", Name: "no-quorum-policy", Value: policies[g.r.below(5)]}
		if !g.r.chance(3) {
			change = Step{At: change.At}
			plannedKinds[g.r.below(int64(len(plannedKinds)))].make(g, &change)
		}
		g.add(change)
		lost := Step{At: at + g.span(0, 200), Upon: []string{"", "", "change", "ack", "stop"}[g.r.below(5)], Verb: "isolate", Node: cmp.Or(change.Node, g.member()), For: g.span(60, 600)}
		g.add(lost)
		g.add(Step{At: lost.At + g.span(0, 150), Verb: []string{"kill", "hang", "crash"}[g.r.below(3)], Node: g.member(), For: g.span(1, 100)})
		if devices := FenceDevices(g.sc.CIB); len(devices) > 0 {
			g.add(Step{At: at, Verb: "device", Resource: devices[0], Kind: deviceFaults[g.r.below(2)], For: g.span(1, 600)})
		}
	}},
}
