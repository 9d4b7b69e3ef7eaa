package loss

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
)

// lacksData reports whether the promotion score of a DRBD agent says that a node's own disk
// is not up to date, or does not get the writes of the primary.
func (c *cluster) lacksData(id string, n pengine.Node, score string) (o finding.Obstacle, lacks bool) {
	r := c.instances[id][0]
	if r.Type() != "drbd" {
		return o, false
	}
	steps := strings.Fields(cmp.Or(r.Params(n)["adjust_master_score"], "0 10 1000 10000"))
	value, err := cib.ParseScore(score)
	if err != nil || len(steps) != 4 {
		return o, false
	}
	o.Resource, o.Cause = id, finding.NotReplicating
	switch alone, connected := number(steps[2]), number(steps[3]); {
	case int64(value) < alone:
		o.Text, o.Remedy = "its DRBD disk is not up to date", "see drbdadm status and dmesg on "+n.Name()+"; a running resync ends by itself"
	case int64(value) < connected && r.Provider() == "quorate" && c.onlyPeerIsPrimary(id, n): // LINBIT's score lags by a monitor
		o.Text, o.Remedy = "it does not replicate: DRBD is not connected", "check the replication link; dmesg there tells of a split brain"
	}
	return o, o.Text != ""
}

// onlyPeerIsPrimary reports whether a resource has one other instance than that on a node, and that is promoted.
func (c *cluster) onlyPeerIsPrimary(id string, n pengine.Node) bool {
	return len(c.instances[id]) == 2 && slices.ContainsFunc(c.instances[id], func(r pengine.Resource) bool {
		return r.Promoted() && !slices.Contains(r.Running(), n) && slices.ContainsFunc(r.Running(), pengine.Node.Online)
	})
}

// withoutData returns an obstacle for each resource whose data a node lacks.
func (c *cluster) withoutData(n pengine.Node) (out []finding.Obstacle) {
	for _, id := range c.judged {
		if c.instances[id][0].Type() != "drbd" {
			continue
		}
		score, set := c.score(id, n)
		if o, lacks := c.lacksData(id, n, score); set && lacks {
			out = append(out, o)
		}
	}
	return out
}
