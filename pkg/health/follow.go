package health

import (
	"strings"

	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/finding"
)

// leaders reports the checks that should pass on one node and pass on several.
func (a *assessment) leaders() {
	for _, f := range plan.Follows(a.Root) {
		var passing []string
		for _, n := range a.res.Nodes() {
			silent := a.Local != nil && (peerOf(a.Local, n.Name()).Late || peerOf(a.Local, n.Name()).Status == "dead") // its last result is outdated
			if n.Online() && !n.Standby() && !silent && n.Attrs()[f.Check] == "ok" {
				passing = append(passing, n.Name())
			}
		}
		if a.Quorum && len(passing) > 1 {
			a.Findings.Add(finding.SeveralLeaders, f.Resource, mask.Masker{}.Text(f.Text), strings.Join(passing, " and "))
		}
	}
}
