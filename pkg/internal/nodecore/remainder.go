package nodecore

import (
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/internal/claim"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

// A node without quorum takes a whole front when its first address is missing. The addresses that the
// owner still has are the remainder. A DC normally repairs the front at once, but not on a node that
// waits to be fenced.

// repairTime is how long a DC has to begin the repair before the owner gives up the remainder itself.
const repairTime = 2 * time.Second

// noteMissing records when a monitor has missed the first address of a front, until anything else happens to it.
func (n *Node) noteMissing(r *lrm.Result) {
	for _, f := range n.serving.fronts {
		first := slices.IndexFunc(f.Primitives, func(id string) bool { return n.rules.Resources[id].Address })
		if r.Refused || first < 0 || f.Primitives[first] != r.Op.Resource {
			continue
		}
		f.missing = time.Time{}
		if r.Op.Interval != 0 && r.Status == lrm.Done && r.RC == lrm.NotRunning {
			f.missing = n.host.Now()
		}
	}
}

// yieldRemainder stops the remainder of a front once the node that has taken it answers a probe. A notice
// is not enough: a node whose port only sends could serve nobody.
func (n *Node) yieldRemainder(f *front, now time.Time, c claim.Claim) {
	if f.missing.IsZero() || now.Sub(f.missing) < repairTime || slices.ContainsFunc(f.Primitives, n.unmanaged()) {
		return
	}
	switch c.Kind {
	case claim.Notice:
		n.host.Claim(f.Tops[0], claim.Send{Probe: true}, 0)
	case claim.Answer:
		f.missing = time.Time{}
		n.logf(slog.LevelWarn, "crmd", "giving up %s: its first address is gone, no DC has repaired that, and another machine answers for it", strings.Join(f.Tops, ", "))
		for _, l := range n.host.Held() {
			if slices.Contains(f.Primitives, exclusion.Base(l.Op.Resource)) {
				n.stopServed(l.Op)
			}
		}
	}
}
