package health

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/finding"
)

// maxUnmonitored is how many resources without a monitor are named.
const maxUnmonitored = 10

// fenceLoopWindow is the time within which a second fencing for one resource is a loop.
const fenceLoopWindow = time.Hour

// recovery reports resources whose failure would go unnoticed, or keeps fencing nodes.
func (a *assessment) recovery() {
	var unmonitored finding.List
	for _, instances := range Primitives(a.res) {
		r := instances[0]
		a.fenceLoop(r)
		if slices.ContainsFunc(instances, func(x pengine.Resource) bool { return len(x.Running()) > 0 }) && a.expectsMonitor(r) {
			unmonitored = append(unmonitored, missingMonitor(r)...)
		}
	}
	a.Findings = append(a.Findings, unmonitored[:min(len(unmonitored), maxUnmonitored)]...)
	if n := len(unmonitored) - maxUnmonitored; n > 0 {
		a.Findings.Add(finding.MoreUnmonitored, strconv.Itoa(n))
	}
}

// expectsMonitor leaves out fence devices, which are tested anyway, and haresources mode,
// which has no monitors.
func (a *assessment) expectsMonitor(r pengine.Resource) bool {
	if a.Local != nil {
		if on, err := cib.ParseBool(a.Local.Parameters["crm"]); err == nil && !on {
			return false
		}
	}
	return !a.partial() && r.Class() != "stonith" && !r.Orphan() && r.Managed()
}

func isDisabledMonitor(op *cib.Element) bool {
	enabled, err := cib.ParseBool(op.Get("enabled"))
	return op.Get("name") == "monitor" && err == nil && !enabled
}

func missingMonitor(r pengine.Resource) (fs finding.List) {
	id, roles := r.XMLID(), r.MonitoredRoles()
	promoted := func(role string) bool {
		role, _ = cib.CanonicalRole(role)
		return role == "Promoted"
	}
	top := r.Outermost()
	switch {
	case len(roles) == 0 && slices.ContainsFunc(r.Config().First("operations").All("op"), isDisabledMonitor):
		fs.Add(finding.MonitorDisabled, id)
	case len(roles) == 0:
		fs.Add(finding.NoMonitor, id)
	case top.Promotable() && !slices.ContainsFunc(roles, promoted):
		fs.Add(finding.NoPromotedMonitor, id)
	}
	return fs
}

func (a *assessment) fenceLoop(r pengine.Resource) {
	if a.Local == nil {
		return
	}
	id := r.XMLID()
	var nodes []string
	var latest time.Time
	for _, e := range a.Local.Fencing {
		if failed, _, _ := strings.Cut(e.After, ":"); failed == id && e.Status == fencing.Success && a.Now.Sub(e.Time()) < fenceLoopWindow {
			if nodes = append(nodes, e.Target); e.Time().After(latest) {
				latest = e.Time()
			}
		}
	}
	count := len(nodes)
	if count < 2 || !r.FencesOnFailure() {
		return
	}
	slices.Sort(nodes)
	a.Findings.Add(finding.FenceLoop.Mild(a.Now.Sub(latest) >= recentFailure), id, strconv.Itoa(count), strings.Join(slices.Compact(nodes), ", "))
}
