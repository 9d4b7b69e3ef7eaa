package health

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/fencing/devices"
)

// fenceRace finds a pair in which nothing gives one half a lead. In a partition each has quorum and fences the other.
func (a *assessment) fenceRace(conf *devices.Config) {
	nodes := clusterNodes(a.res)
	if len(nodes) != 2 || a.Local == nil || len(a.Local.Electorate) != 2 || a.Local.Electorate[0].Votes != a.Local.Electorate[1].Votes {
		return
	}
	if delay, err := cib.ParseInterval(a.res.Option("priority-fencing-delay")); err == nil && delay > 0 {
		return
	}
	var device string
	var base time.Duration
	var delays [2]time.Duration
	for i, n := range nodes {
		steps := conf.Orders(n.Name(), conf.Action)
		if len(steps) == 0 || steps[0][0].Most > steps[0][0].Least {
			return
		}
		first := steps[0][0]
		own, _ := cib.ParseInterval(first.Params["delay"]) // the agent's own; unset is none
		if delays[i] = first.Least + own; i == 0 {
			device, base = first.Device, first.Least
		}
	}
	if delays[0] == delays[1] {
		a.Findings.Add(Warning, "no-fence-delay", "", "two nodes without an arbiter, and neither is fenced later than the other: a partition can have both fenced",
			fmt.Sprintf("quorate resource set %s pcmk_delay_base=%s:%ds, or add an arbiter", device, nodes[0].Name(), int((base+10*time.Second).Seconds())))
	}
}
