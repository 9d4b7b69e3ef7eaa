package health

import (
	"fmt"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/finding"
)

// ExclusionBeside withdraws the guarantee of exclusion if a node has found a copy of a resource that no deadline covers, or one that no stop ends.
func ExclusionBeside(exclusion, node string, found ...finding.Finding) string {
	for _, f := range found {
		if exclusion == agree.Guaranteed && f.Is(finding.RunsOutside) {
			return fmt.Sprintf("not guaranteed: %s is active on %s outside the cluster", f.Object, node)
		}
		if exclusion == agree.Guaranteed && f.Is(finding.OutlivesStop) {
			return fmt.Sprintf("not guaranteed: a stop of %s on %s would not end its service", f.Object, node)
		}
	}
	return exclusion
}
