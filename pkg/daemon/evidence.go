package daemon

import (
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/nodecore"
)

// inheritedEvidence returns what the daemon before this one knew of lost nodes, if that still holds.
func (g guarding) inheritedEvidence(known *fencing.History, age, deadtime time.Duration, again handover) *fencing.History {
	if !nodecore.EvidenceLasts(age, deadtime, g.plan != nil || again.inPlace) {
		return nil
	}
	return known
}

// saveEvidence keeps the file true. Old evidence is worse than none.
func (d *Daemon) saveEvidence() {
	known := d.node.Evidence()
	if known == nil && d.noEvidence {
		return
	}
	if d.noEvidence = known == nil; known != nil {
		err := writeEvidence(d.opts.RunDir, known)
		if err == nil {
			return
		}
		if d.sayOnce(err.Error()) {
			d.log.Warn(fmt.Sprintf("after a restart this node would not know which nodes are down: %v", err))
		}
	}
	_ = os.Remove(evidenceFile(d.opts.RunDir)) // it may not be there
}

// keepDown is how long a new daemon on a confirmed node could still inherit the belief that this node is down.
// Only the other half of a pair acts on that alone, and a view with this daemon has ended that belief.
func (d *Daemon) keepDown(node string) time.Duration {
	if !d.view.Apart || d.node.HasMet(node) {
		return 0
	}
	return nodecore.EvidenceLifetime
}
