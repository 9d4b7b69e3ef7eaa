package director

import (
	"cmp"

	"github.com/quorate/quorate/pkg/probe"
)

// retryOf returns how a failed check is repeated, so that none of the servers that share it waits longer than its service says.
func retryOf(servers []*server) (out probe.Retry) {
	own := false
	for _, r := range servers {
		after := cmp.Or(r.of.Retry, r.of.Interval)
		out.After, own = min(cmp.Or(out.After, after), after), own || r.of.Retry > 0
		out.Times = max(out.Times, r.of.Failures-1)
	}
	if !own {
		return probe.Retry{}
	}
	return out
}
