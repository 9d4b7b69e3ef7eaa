package health

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
)

// schedule runs the whole policy engine, at most once.
func (a *assessment) schedule() *pengine.Result {
	if a.explained == nil {
		// The first run has accepted the same document.
		a.explained, _ = pengine.Schedule(a.Root, a.Now, pengine.Options{Explain: true, LocalOnly: true})
	}
	return a.explained
}

// blockedStops reports what is stuck on a former primary, waiting for a demotion that will not come.
func (a *assessment) blockedStops() {
	if !a.Quorum || a.partial() {
		return
	}
	for _, order := range a.Root.Path("configuration", "constraints").All("rsc_order") {
		if order.Get("first-action") != "demote" || order.Get("then-action") != "stop" || order.Get("kind") == "Optional" {
			continue
		}
		var promoted []string
		for _, r := range a.partsOf(order.Get("first")) {
			promoted = append(promoted, r.Promoted...)
		}
		for _, r := range a.partsOf(order.Get("then")) {
			if r.State != Running || len(r.Nodes) != 1 || slices.Contains(promoted, r.Nodes[0]) || a.schedule() == nil {
				continue
			}
			if slices.ContainsFunc(a.explained.Summary(), func(c pengine.Change) bool { return c.Resource == r.ID && c.Blocked }) {
				a.Findings.Add(finding.StopBlocked, r.ID, r.Nodes[0], order.ID(), order.Get("first"), strconv.Quote(order.ID()))
			}
		}
	}
}

func (a *assessment) partsOf(id string) (out []Resource) {
	for _, r := range a.Resources {
		if r.ID == id || slices.Contains(r.Parents, id) {
			out = append(out, r)
		}
	}
	return out
}
