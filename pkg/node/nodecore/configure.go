package nodecore

import (
	"cmp"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// configure takes the newest configuration.
func (n *Node) configure() {
	n.search.complete = false // a view that was never formed may have brought more resources
	n.version = n.state.versions.Load()
	if epochs := n.state.Epochs(); epochs.Root() != n.root {
		n.root, n.epochs = epochs.Root(), epochs
		n.readRules()
		n.host.SetLimits(ActionLimit(n.root), LoadThreshold(n.root))
	}
	n.reportUnprobed()
	n.Controller.Configuration(n.host.Now(), n.root)
}

// readRules reads what the configuration says about stops without quorum.
func (n *Node) readRules() {
	rules, err := exclusion.Read(n.root, n.self, exclusion.Requirements(n.root), n.host.Now())
	if err != nil {
		n.logf(slog.LevelError, "crmd", "the deadlines of the resources stay as they were: %v", err)
		rules = new(*n.rules)
		rules.Expires = time.Time{}
	} else {
		rules.Watchdog, rules.Succeeds = n.cfg.Means.Watchdog, exclusion.Successions(n.root)
		rules.Epochs = n.epochs
		rules.RetainOrder(n.rules, n.recorded())
		rules.Retain(n.rules, n.host.Held)
		rules.RetainRoles(n.rules, n.promotes)
		n.rulesWait = !n.host.Lease().Valid && rules.KeepServing(n.rules)
		rules.Share(n.rules)
	}
	n.passOwnParams(rules)
	n.rules, n.pub.dirty, n.serving.stale = rules, true, true
	n.ownership.current = false
	n.sharedRules.Store(rules)
	n.announceUnits()
	n.Controller.Exclusion(rules, n.effectiveTerms())
	n.instruct(n.pub.inForce)
}

// promotes reports whether a primitive is promoted here, or is about to be.
func (n *Node) promotes(id string) bool {
	for _, op := range n.pub.starting {
		if op.Name == "promote" && cib.BaseID(op.Resource) == id {
			return true
		}
	}
	return slices.ContainsFunc(n.host.Held(), func(l lrmcore.Leftover) bool { return l.Promoted && cib.BaseID(l.Op.Resource) == id })
}

// passOwnParams tells the executor of the operations' parameters that new rules set or delete. A removed resource keeps its own.
func (n *Node) passOwnParams(rules *exclusion.Rules) {
	changed := map[string]lrmcore.OwnParams{}
	for id := range rules.Agents {
		if rules.OwnParams[id] != nil || n.rules != nil && n.rules.OwnParams[id] != nil && !rules.Resources[id].Removed {
			changed[id] = rules.OwnParams[id]
		}
	}
	if len(changed) > 0 {
		n.host.SetOwnParams(changed)
	}
}

// recorded returns a function that tells the primitives which are active here or have a history on any node.
func (n *Node) recorded() func(id string) bool {
	ids := sync.OnceValue(func() map[string]bool {
		ids := map[string]bool{}
		for _, l := range n.host.Held() {
			ids[cib.BaseID(l.Op.Resource)] = true
		}
		if n.view.Quorum {
			for _, state := range n.Controller.Document().First("status").All("node_state") {
				for _, rsc := range state.Path("lrm", "lrm_resources").All("lrm_resource") {
					ids[cib.BaseID(rsc.ID())] = true
				}
			}
		}
		return ids
	})
	return func(id string) bool { return ids()[id] }
}

func (n *Node) situation() exclusion.Situation {
	var held map[string]bool
	running := func(id string) bool {
		if held == nil {
			held = map[string]bool{}
			for _, l := range n.host.Held() {
				held[cib.BaseID(l.Op.Resource)] = true
			}
			for _, op := range n.pub.starting {
				held[cib.BaseID(op.Resource)] = true
			}
		}
		return held[id]
	}
	return exclusion.Situation{Means: n.cfg.Means, Maintenance: n.maintenance || n.rules.Maintenance, Running: running,
		Voters: len(n.view.Members) + len(n.view.Lost) + len(n.view.Arbiters)}
}

// instruct puts terms in force, here and in the guard, and reports whether the guard has them.
func (n *Node) instruct(terms exclusion.Terms) bool {
	plan := n.rules.Plan(n.situation(), n.withSearch(terms))
	if old := n.cfg.Inherited.Plan; old != nil { // its lease is still the one that counts
		plan.Bound, plan.Grace = min(plan.Bound, old.Bound), min(plan.Grace, old.Grace)
		plan.Lead = old.Lead
	}
	n.pub.inForce = terms
	if n.pub.guardErr == nil && n.plan != nil && n.plan.Equal(plan) {
		return true
	}
	err := n.host.Instruct(plan)
	if err != nil && n.pub.guardErr == nil {
		n.logf(slog.LevelError, "guard", "the guard does not know the deadlines of the resources: %v", err)
	}
	n.plan, n.pub.guardErr = plan, err
	return err == nil
}

// inherit notes what an earlier daemon has left active.
func (n *Node) inherit() {
	n.unprobed = map[string]bool{}
	for _, l := range n.host.Held() {
		n.unprobed[l.Op.Resource] = true
		if l.Op.Class != "stonith" && !l.Op.Incoming {
			n.Controller.Inherits(l.Op)
		}
		if l.Promoted && n.rules.Resources[cib.BaseID(l.Op.Resource)].Demote > 0 { // its stop may fail before any probe
			n.Controller.InheritsPromoted(l.Op.Resource)
		}
	}
	n.reportUnprobed()
}

// tolerate notes the inherited resources that a failed monitor leaves running. A probe runs the same
// check under another on-fail, so a restart of the daemon would stop them.
func (n *Node) tolerate() {
	n.tolerated = map[string]bool{}
	for _, l := range n.host.Held() {
		tolerant := n.rules.Tolerant
		if l.Promoted {
			tolerant = n.rules.TolerantPromoted
		}
		if slices.Contains(tolerant, cib.BaseID(l.Op.Resource)) && n.Controller.OnlyMonitorsFailed(l.Op.Resource) {
			n.tolerated[l.Op.Resource] = true
		}
	}
}

// reportUnprobed records as running what was inherited and what the DC may not probe for,
// because it was removed from the configuration or resource-discovery forbids it. The node may
// learn of that only when it joins.
func (n *Node) reportUnprobed() {
	if len(n.unprobed) == 0 {
		return
	}
	restricted := slices.ContainsFunc(n.root.Path("configuration", "constraints").All("rsc_location"), func(e *cib.Element) bool {
		return cmp.Or(e.Get("resource-discovery"), "always") != "always"
	})
	for _, l := range n.host.Held() {
		rule, known := n.rules.Resources[cib.BaseID(l.Op.Resource)]
		if !n.unprobed[l.Op.Resource] || known && !rule.Removed && !restricted || l.Op.Class == "stonith" || l.Op.Incoming {
			continue
		}
		delete(n.unprobed, l.Op.Resource)
		op, now := l.Op, n.host.Now()
		if op.Name, op.Interval, op.TransitionKey = "start", 0, ""; l.Promoted && rule.Demote > 0 {
			op.Name = "promote"
		}
		n.Controller.Result(now, &lrmcore.Result{Op: op, LastRun: now, LastRCChange: now})
	}
}

// announceWatchdog sets have-watchdog where a watchdog is the only way to fence: the policy
// engine starts nothing otherwise.
func (n *Node) announceWatchdog(now time.Time) {
	const option = "have-watchdog"
	if r := n.rules; !n.cfg.Means.Watchdog || n.view.DC != n.self || !r.Fencing || r.Device || len(r.Resources) == 0 || now.Sub(n.watchdogAt) < 10*time.Second {
		return
	}
	n.watchdogAt = now
	if on, _ := cib.ParseBool(controller.Option(n.root, option)); !on { // unset is false
		set := cib.New("cluster_property_set", "id", "cib-bootstrap-options").WithChild(cib.New("nvpair", "id", "cib-bootstrap-options-"+option, "name", option, "value", "true"))
		n.OwnEdit("", "setting "+option, Identify(controller.Identify{Config: cib.New("crm_config").WithChild(set)}))
	}
}

// Rules returns the rules of the configuration, or nil before the first. Any goroutine may call it.
func (n *Node) Rules() *exclusion.Rules { return n.sharedRules.Load() }
