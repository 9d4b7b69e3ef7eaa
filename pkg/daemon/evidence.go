package daemon

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/internal/bounded"
	"github.com/quorate/quorate/pkg/internal/nodecore"
)

// evidenceFile is in the run directory while this node has quorum and some node is lost, and in a pair.
const evidenceFile = "evidence.json"

// savedEvidence is its content. At is when it was last true, in nanoseconds of CLOCK_BOOTTIME.
type savedEvidence struct {
	Machine  uint32           `json:"machine"`
	At       int64            `json:"at"`
	Evidence *fencing.History `json:"evidence"`
}

// readEvidence returns what the daemon before this one knew of lost nodes, if that still holds.
func readEvidence(runDir string, deadtime time.Duration) *fencing.History {
	var s savedEvidence
	b, err := bounded.ReadFile(filepath.Join(runDir, evidenceFile), bounded.State)
	if err != nil || json.Unmarshal(b, &s) != nil || s.Machine != machineID() || !nodecore.EvidenceLasts(time.Duration(ccm.Boottime()-s.At), deadtime) {
		return nil
	}
	return s.Evidence
}

// saveEvidence keeps the file true. Old evidence is worse than none.
func (d *Daemon) saveEvidence() {
	file, evidence := filepath.Join(d.opts.RunDir, evidenceFile), d.node.Evidence()
	if evidence == nil && d.noEvidence {
		return
	}
	if d.noEvidence = evidence == nil; evidence != nil {
		b, err := json.Marshal(savedEvidence{machineID(), ccm.Boottime(), evidence})
		if err == nil {
			err = os.WriteFile(file+".new", b, 0o600) // not synced: it matters while this boot lasts
		}
		if err == nil {
			err = os.Rename(file+".new", file)
		}
		if err == nil {
			return
		}
		if d.sayOnce(err.Error()) {
			d.log.Warn(fmt.Sprintf("after a restart this node would not know which nodes are down: %v", err))
		}
	}
	_ = os.Remove(file) // it may not be there
}
