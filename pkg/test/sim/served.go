package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// The resources that the line "served" adds to a configuration.
const (
	servedAddress = `<primitive id="%[1]s" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="%[1]s-params"><nvpair id="%[1]s-ip" name="ip" value="192.0.2.%[2]d"/></instance_attributes>
<meta_attributes id="%[1]s-meta"><nvpair id="%[1]s-serve" name="without-quorum" value="serve"/></meta_attributes>` + servedOperations
	servedOperations = `<operations><op id="%[1]s-start" name="start" interval="0" timeout="20s"/><op id="%[1]s-stop" name="stop" interval="0" timeout="20s"/>
<op id="%[1]s-monitor" name="monitor" interval="10s" timeout="20s"/></operations></primitive>`
	servedProxy = `<clone id="proxies"><meta_attributes id="proxies-meta"><nvpair id="proxies-interleave" name="interleave" value="true"/><nvpair id="proxies-serve" name="without-quorum" value="serve"/></meta_attributes>
<primitive id="%[1]s" class="ocf" provider="heartbeat" type="Dummy">` + servedOperations + `</clone>`
	servedTies = `<rsc_order id="proxy-first" first="proxies" then="%[1]s"/><rsc_colocation id="with-proxy" rsc="%[1]s" with-rsc="proxies" score="INFINITY"/>`

	// servedMonitor and servedTimeout are those of servedOperations.
	servedMonitor, servedTimeout = 10 * time.Second, 20 * time.Second
	// servedOperation is how long the start or stop of a served resource takes unless the scenario says otherwise.
	servedOperation = 100 * time.Millisecond
)

var servedLines = []string{"served", "served pair", "served proxy", "served pair proxy"}

// served reads one of servedLines.
func (p *parser) served(w []string) error {
	line := strings.Join(w, " ")
	if !slices.Contains(servedLines, line) || p.sc.Served != "" {
		return errors.New("served: write \"served [pair] [proxy]\", once")
	}
	if p.sc.CIBFile != "" {
		return errors.New("served: in a configuration of your own, give the address the meta attribute without-quorum=serve")
	}
	p.sc.Served = line
	p.sc.addServed()
	return nil
}

// addServed adds to a built-in configuration what [Scenario.Served] asks for.
func (sc *Scenario) addServed() {
	if sc.Served == "" {
		return
	}
	resources, constraints, top := fmt.Sprintf(servedAddress, "vip", 20), "", "vip"
	if strings.Contains(sc.Served, "pair") {
		resources, top = `<group id="vips">`+resources+fmt.Sprintf(servedAddress, "vip2", 21)+`</group>`, "vips"
	}
	if strings.Contains(sc.Served, "proxy") {
		resources, constraints = resources+fmt.Sprintf(servedProxy, "proxy"), fmt.Sprintf(servedTies, top)
	}
	more, err := cib.Parse(fmt.Appendf(nil, "<configuration><resources>%s</resources><constraints>%s</constraints></configuration>", resources, constraints), "served resources of the scenario")
	if err != nil {
		panic(err) // made above
	}
	for _, section := range more.Children {
		config := sc.CIB.First("configuration")
		old := config.First(section.Name)
		sc.CIB = sc.CIB.WithReplaced(config, config.WithReplaced(old, old.WithChildren(slices.Concat(old.Children, section.Children)...)))
	}
}

// readFronts finds what is served without quorum. Of a built-in configuration the model knows
// that by itself, so that it notices if the product serves more.
func (s *sim) readFronts() error {
	ids, fronts := []string{"vip", "vip2", "proxy"}, []exclusion.Front{{Primitives: []string{"vip", "vip2"}}}
	if root := s.sc.configuration(); s.sc.Served == "" {
		if !exclusion.AsksToServe(root) {
			return nil
		}
		rules, err := exclusion.Read(root, s.sc.Nodes[0], exclusion.Requirements(root), epoch)
		if err != nil {
			return fmt.Errorf("scenario: %w", err)
		}
		ids, fronts = slices.DeleteFunc(slices.Clone(s.order), func(id string) bool { return !rules.Resources[id].Serves }), rules.Fronts
	}
	for _, id := range ids {
		if r := s.rsc[id]; r != nil {
			r.served = true
			if _, modelled := s.sc.Models[id]; !modelled {
				r.start, r.stop = servedOperation, servedOperation
			}
		}
	}
	for _, f := range fronts {
		if addresses := s.addressesOf(f); len(addresses) > 0 {
			s.fronts = append(s.fronts, &front{addresses: addresses, waiting: map[*daemon]int64{}})
		}
	}
	return nil
}

// drawServed serves addresses without quorum in one of so many runs. It has its own random
// numbers, so that the other runs do not depend on it.
func (sc *Scenario) drawServed(seed uint64, oneIn int64) {
	if r := newRNG(seed, 29); r.chance(oneIn) {
		sc.Served = servedLines[r.below(int64(len(servedLines)))]
		sc.addServed()
	}
}

// portKind is a fault of the service network.
var portKind = kind{"port", 12, func(g *generator, e *Step) {
	if e.Verb, e.Node, e.Kind = "port", g.member(), portFaults[g.r.below(int64(len(portFaults)))]; e.Kind == "loses" {
		e.Amount = g.r.between(10, 700)
	}
	g.lasts(e)
}}

func (g *generator) serve() {
	g.model(1, 12, 12)
	g.sc.drawServed(g.r.next(), 1)
}

// servedFamilies go for the rules of docs/without-quorum.md.
var servedFamilies = []family{
	// All heartbeat links are lost, and nothing else.
	{"switch", 10, 4, func(g *generator) {
		g.sc.Deadtime = time.Duration(g.r.between(2, 12)) * time.Second / 2
		g.sc.Keepalive = g.sc.Deadtime / 4
		if g.serve(); g.r.chance(2) {
			g.sc.drawServices(g.r, g.sc.Deadtime)
		}
	}, func(g *generator, at time.Duration) {
		g.add(Step{At: at + g.span(0, 100), Verb: "outage", For: g.span(40, 600)})
	}},
	// Nodes without quorum lose their ports, daemons and power.
	{"front", 40, 2, (*generator).serve, func(g *generator, at time.Duration) {
		lost := Step{At: at, Verb: "outage", For: g.span(300, 3500)}
		if g.r.chance(3) {
			lost.Verb, lost.Node = "isolate", g.member()
		}
		g.add(lost)
		for range g.r.between(1, 5) {
			e := Step{At: at + g.span(0, 1500), Verb: []string{"crash", "kill", "hang", "freeze", "stop", "fail", "agent", "", "", ""}[g.r.below(10)], Node: g.member()}
			switch e.Verb {
			case "":
				portKind.make(g, &e)
			case "fail":
				e.Resource = g.resource()
			case "agent":
				e.Resource, e.Kind, e.Op, e.For = g.resource(), "fails", agentOps[g.r.below(3)], g.span(50, 400)
			default:
				e.For = g.span(10, 2000)
			}
			g.add(e)
		}
	}},
}
