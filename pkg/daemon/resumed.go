package daemon

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/attrd"
)

// probation is how long a node that was paused gets no address back. What paused it, such as
// swapping or the migration of its virtual machine, often does so again.
const probation = 5 * time.Second

// noteResumption keeps [pengine.ResumedAttribute] set for a while after the owner goroutine has
// missed a tick by more than deadtime. due is when that tick was due, or zero.
func (d *Daemon) noteResumption(now, due time.Time) {
	switch late := now.Sub(due); {
	case !due.IsZero() && late > d.info.timing.Deadtime && now.After(d.probationEnds):
		d.log.Warn(fmt.Sprintf("this daemon was not run for %v: no address returns to this node for %v", late.Round(time.Millisecond), probation))
		d.probationEnds, d.onProbation = now.Add(probation), true
		d.node.SetAttribute(attrd.Update{Name: pengine.ResumedAttribute, Value: "true"})
	case d.onProbation && now.After(d.probationEnds):
		d.onProbation = false
		d.node.SetAttribute(attrd.Update{Name: pengine.ResumedAttribute, Delete: true})
	}
}
